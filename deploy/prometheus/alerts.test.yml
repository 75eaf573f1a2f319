# promtool test rules alerts.test.yml

rule_files:
  - alerts.yml

evaluation_interval: 5s

tests:
  - name: a failover fires one alert and is not an outage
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
              summary: "f had an automatic failover"
              description: "Run `failover history` for the cause."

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
              summary: "partition 3 of f has had no serving primary for 5 s"
              description: "A failover normally takes less than a second. Run `failover status` to see whether a majority of the voters or every in-sync replica is down."

  - name: a node with the second copy is down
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
              summary: "b of f is unreachable"
              description: "Restart the node. It catches up and rejoins automatically, and does not resume its former role on its own."
      - eval_time: 45s
        alertname: FailoverNoSecondCopy
        exp_alerts:
          - exp_labels: { severity: warning, formation: f, partition: "0" }
            exp_annotations:
              summary: "partition 0 of f has only one in-sync replica and cannot tolerate its loss"
      - eval_time: 45s
        alertname: FailoverFormationSilent
        exp_alerts: []

  - name: a forced failover loses writes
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
              summary: "a had committed writes that the new primary lacks; review its tail files"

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
              summary: "partition 0 uses more than 80% of its memory limit on a"
              description: "At the limit, writes that add data are rejected. Delete keys, or give every data node more memory."

  - name: one node cannot reach the primary, and has a tail file and different settings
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
              summary: "requests are failing for 12 partitions of f: no-reply"
              description: "`failover status` and GET /health give the cause and the remedy."
      - eval_time: 20s
        alertname: FailoverRequestsFail
        exp_alerts: []
      - eval_time: 15s
        alertname: FailoverTailFiles
        exp_alerts:
          - exp_labels: { severity: critical, job: failover, formation: f, instance: a }
            exp_annotations:
              summary: "a has tail files with writes that are missing from the store; `failover status` lists the files"
      - eval_time: 30m
        alertname: FailoverSettingsDiffer
        exp_alerts: []
      - eval_time: 61m
        alertname: FailoverSettingsDiffer
        exp_alerts:
          - exp_labels: { severity: info, formation: f }
            exp_annotations:
              summary: "settings have differed between the nodes of f for an hour; `failover status` lists them"

  - name: a backup that is old or was never made fires an alert
    interval: 5m
    input_series:
      - series: 'failover_backup_age_seconds{job="failover", formation="old", instance="a"}'
        values: "0+300x330"
      - series: 'failover_backup_age_seconds{job="failover", formation="fresh", instance="cut-off"}'
        values: "0+300x330"
      - series: 'failover_backup_age_seconds{job="failover", formation="fresh", instance="b"}'
        values: "60x330"
      - series: 'failover_store_entries{job="failover", formation="fresh", instance="b", partition="0"}'
        values: "5x330"
      - series: 'failover_store_entries{job="failover", formation="never", instance="c", partition="0"}'
        values: "5x330"
      - series: 'failover_store_entries{job="failover", formation="empty", instance="d", partition="0"}'
        values: "0x330"
    alert_rule_test:
      - eval_time: 25h
        alertname: FailoverBackupOld
        exp_alerts: []
      - eval_time: 27h
        alertname: FailoverBackupOld
        exp_alerts:
          - exp_labels: { severity: warning, formation: old }
            exp_annotations:
              summary: "the last backup of old is more than 26 hours old; check the job that runs `failover backup`"
      - eval_time: 27h
        alertname: FailoverBackupMissing
        exp_alerts:
          - exp_labels: { severity: warning, formation: never }
            exp_annotations:
              summary: "never has keys and no backup; schedule `failover backup`"

  - name: an application whose only standby is stale loses its primary
    interval: 5s
    input_series:
      - series: 'failover_application_serving{job="failover", formation="f", node="a"}'
        values: "1x12 0x6"
      - series: 'failover_application_serving{job="failover", formation="f", node="b"}'
        values: "0x19"
      - series: 'failover_application_eligible{job="failover", formation="f", node="b"}'
        values: "0x19"
    alert_rule_test:
      - eval_time: 60s
        alertname: FailoverApplicationNotServing
        exp_alerts: []
      - eval_time: 60s
        alertname: FailoverApplicationNotEligible
        exp_alerts:
          - exp_labels: { severity: warning, job: failover, formation: f, node: b }
            exp_annotations:
              summary: "the application on b is not in sync, and cannot be promoted"
      - eval_time: 90s
        alertname: FailoverApplicationNotServing
        exp_alerts:
          - exp_labels: { severity: critical, formation: f }
            exp_annotations:
              summary: "the application of f has no primary; run `failover status`"
