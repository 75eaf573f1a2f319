# promtool test rules alerts.test.yml

rule_files:
  - alerts.yml

evaluation_interval: 5s

tests:
  - name: a failover is told once, and is no outage
    interval: 5s
    input_series:
      - series: 'failover_partition_serving{job="failover", formation="f", partition="0", instance="a"}'
        values: "1 1 0 1 1 1 1 1"
      - series: 'failover_partition_serving{job="failover", formation="f", partition="0", instance="b"}'
        values: "1 1 1 1 1 1 1 1"
      - series: 'failover_events_total{job="failover", formation="f", kind="failover", instance="a"}'
        values: "0 0 0 1 1 1 1 1"
    alert_rule_test:
      - eval_time: 30s
        alertname: FailoverNotServing
        exp_alerts: []
      - eval_time: 30s
        alertname: FailoverHappened
        exp_alerts:
          - exp_labels: { severity: info, formation: f }
            exp_annotations:
              summary: "f failed over by itself"
              description: "`failover history` has the evidence."

  - name: a partition without a primary
    interval: 5s
    input_series:
      - series: 'failover_partition_serving{job="failover", formation="f", partition="3", instance="a"}'
        values: "1 0 0 0 0"
      - series: 'failover_partition_serving{job="failover", formation="f", partition="3", instance="b"}'
        values: "1 0 0 0 0"
    alert_rule_test:
      - eval_time: 5s
        alertname: FailoverNotServing
        exp_alerts: []
      - eval_time: 15s
        alertname: FailoverNotServing
        exp_alerts:
          - exp_labels: { severity: critical, formation: f, partition: "3" }
            exp_annotations:
              summary: "partition 3 of f has had no primary that serves for 5 s"
              description: "A failover takes a fraction of a second. `failover status` shows who is missing: a majority of the voters, or every in-sync replica."

  - name: a node is gone and with it the second copy
    interval: 5s
    input_series:
      - series: 'up{job="failover", formation="f", instance="a"}'
        values: "1x12"
      - series: 'up{job="failover", formation="f", instance="b"}'
        values: "1 0x11"
      - series: 'failover_in_sync_replicas{job="failover", formation="f", partition="0", instance="a"}'
        values: "2 1x11"
    alert_rule_test:
      - eval_time: 45s
        alertname: FailoverNodeDown
        exp_alerts:
          - exp_labels: { severity: warning, job: failover, formation: f, instance: b }
            exp_annotations:
              summary: "b of f does not answer"
              description: "Start it again: it catches up and joins by itself. It does not serve on its own memory."
      - eval_time: 45s
        alertname: FailoverNoSecondCopy
        exp_alerts:
          - exp_labels: { severity: warning, formation: f, partition: "0" }
            exp_annotations:
              summary: "partition 0 of f has one copy: the next loss is not covered"
      - eval_time: 45s
        alertname: FailoverFormationSilent
        exp_alerts: []

  - name: entries that a forced failover left behind
    interval: 5s
    input_series:
      - series: 'messages_lost_total{job="failover", formation="f", instance="a"}'
        values: "0 0 7 7 7"
    alert_rule_test:
      - eval_time: 20s
        alertname: FailoverEntriesGivenUp
        exp_alerts:
          - exp_labels: { severity: critical, job: failover, formation: f, instance: a }
            exp_annotations:
              summary: "a gave up entries that a forced failover left behind"

  - name: the data outgrows the memory
    interval: 5s
    input_series:
      - series: 'failover_store_bytes{job="failover", formation="f", partition="0", instance="a"}'
        values: "70 90"
      - series: 'failover_store_limit_bytes{job="failover", formation="f", partition="0", instance="a"}'
        values: "100 100"
    alert_rule_test:
      - eval_time: 0s
        alertname: FailoverNearlyFull
        exp_alerts: []
      - eval_time: 5s
        alertname: FailoverNearlyFull
        exp_alerts:
          - exp_labels: { severity: warning, formation: f, job: failover, partition: "0", instance: a }
            exp_annotations:
              summary: "partition 0 takes most of the memory that it may take on a"
              description: "Past the limit, writes that add data are refused. Delete some, or give every node more memory."

  - name: one node cannot reach the primary, keeps a tail file and has other settings
    interval: 5s
    input_series:
      - series: 'failover_outage_partitions{job="failover", formation="f", cause="no-reply", instance="a"}'
        values: "0 12 12 12 0"
      - series: 'failover_outage_partitions{job="failover", formation="f", cause="no-reply", instance="b"}'
        values: "0 0 0 0 0"
      - series: 'failover_tail_files{job="failover", formation="f", instance="a"}'
        values: "0 1 1 1 0"
      - series: 'failover_differing_settings{job="failover", formation="f", instance="a"}'
        values: "1x800"
    alert_rule_test:
      - eval_time: 15s
        alertname: FailoverRequestsFail
        exp_alerts:
          - exp_labels: { severity: critical, formation: f, cause: no-reply }
            exp_annotations:
              summary: "requests fail for 12 partitions of f: no-reply"
              description: "`failover status` and GET /health give the cause and the remedy."
      - eval_time: 20s
        alertname: FailoverRequestsFail
        exp_alerts: []
      - eval_time: 15s
        alertname: FailoverTailFiles
        exp_alerts:
          - exp_labels: { severity: critical, job: failover, formation: f, instance: a }
            exp_annotations:
              summary: "a keeps writes that are missing from the store; `failover status` names the files"
      - eval_time: 30m
        alertname: FailoverSettingsDiffer
        exp_alerts: []
      - eval_time: 61m
        alertname: FailoverSettingsDiffer
        exp_alerts:
          - exp_labels: { severity: info, formation: f }
            exp_annotations:
              summary: "settings have differed between the nodes of f for an hour; `failover status` names them"
