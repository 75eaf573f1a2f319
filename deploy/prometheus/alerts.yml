# What a person should look at, for every formation that is scraped under the job "failover" with a label "formation".
#   promtool check rules alerts.yml
#   promtool test rules alerts.test.yml
# docs/operations.md says what to do about each.

groups:
  - name: failover
    rules:
      - alert: FailoverNotServing
        # Any node knows whether a primary serves; a node that is cut off may not, so the best answer counts.
        expr: max by (formation, partition) (failover_partition_serving{job="failover"}) == 0
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: "partition {{ $labels.partition }} of {{ $labels.formation }} has had no primary that serves for 5 s"
          description: "A failover takes a fraction of a second. `failover status` shows who is missing: a majority of the voters, or every in-sync replica."

      - alert: FailoverRequestsFail
        # The worst node counts: its clients fail even if the others are served.
        expr: max by (formation, cause) (failover_outage_partitions{job="failover"}) > 0
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: "requests fail for {{ $value }} partitions of {{ $labels.formation }}: {{ $labels.cause }}"
          description: "`failover status` and GET /health give the cause and the remedy."

      - alert: FailoverTailFiles
        expr: failover_tail_files{job="failover"} > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} keeps writes that are missing from the store; `failover status` names the files"

      - alert: FailoverSettingsDiffer
        expr: max by (formation) (failover_differing_settings{job="failover"}) > 0
        for: 1h
        labels: { severity: info }
        annotations:
          summary: "settings have differed between the nodes of {{ $labels.formation }} for an hour; `failover status` names them"

      - alert: FailoverFormationSilent
        expr: sum by (formation) (up{job="failover"}) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "no node of {{ $labels.formation }} answers"

      - alert: FailoverNodeDown
        expr: up{job="failover"} == 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.formation }} does not answer"
          description: "Start it again: it catches up and joins by itself. It does not serve on its own memory."

      - alert: FailoverNoSecondCopy
        # With more than two data nodes, write their number here.
        expr: max by (formation, partition) (failover_in_sync_replicas{job="failover"}) < 2
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "partition {{ $labels.partition }} of {{ $labels.formation }} has one copy: the next loss is not covered"

      - alert: FailoverHappened
        # Who decided and who took over both count it, so a sum would be too much.
        expr: max by (formation) (increase(failover_events_total{job="failover", kind="failover"}[10m])) > 0
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.formation }} failed over by itself"
          description: "`failover history` has the evidence."

      - alert: FailoverAlarm
        expr: max by (formation) (failover_alarms{job="failover"}) > 0
        for: 5s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.formation }} raises an alarm; `failover status` names it"
          description: "A partition fails over again and again, or a node reports trouble."

      - alert: FailoverNodeProblem
        expr: failover_node_problems{job="failover"} > 0
        for: 15s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} reports {{ $value }} problems; GET /health there names them"

      - alert: FailoverApplicationUnhealthy
        expr: failover_application_healthy{job="failover"} == 0
        for: 15s
        labels: { severity: warning }
        annotations:
          summary: "the health command of {{ $labels.instance }} fails; GET /health there has its last line"

      - alert: FailoverEntriesGivenUp
        expr: increase(messages_lost_total{job="failover"}[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} gave up entries that a forced failover left behind"

      - alert: FailoverPausedForLong
        expr: max by (formation) (failover_paused{job="failover"}) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "automatic failover of {{ $labels.formation }} has been paused for an hour; `failover resume`"

      - alert: FailoverReplicaFallsBehind
        expr: min_over_time(failover_replica_lag_entries{job="failover"}[2m]) > 1000
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} has lacked more than 1,000 entries of partition {{ $labels.partition }} for two minutes, says {{ $labels.instance }}"

      - alert: FailoverHeartbeatsLate
        # A quarter of a second is ten heartbeats with the default interval of 25 ms.
        expr: min_over_time(leader_heartbeat_age_seconds{job="failover"}[30s]) > 0.25
        labels: { severity: warning }
        annotations:
          summary: "the primary's heartbeats reach {{ $labels.instance }} late: threads or the network are delayed"

      - alert: FailoverDiskSlow
        expr: histogram_quantile(0.99, sum by (formation, instance, le) (rate(failover_log_fsync_duration_seconds_bucket{job="failover"}[5m]))) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "one sync in a hundred on {{ $labels.instance }} takes longer than 0.1 s; every write waits for it"

      - alert: FailoverNearlyFull
        expr: failover_store_bytes{job="failover"} > 0.8 * failover_store_limit_bytes{job="failover"}
        labels: { severity: warning }
        annotations:
          summary: "partition {{ $labels.partition }} takes most of the memory that it may take on {{ $labels.instance }}"
          description: "Past the limit, writes that add data are refused. Delete some, or give every node more memory."

      - alert: FailoverLogsWait
        expr: min_over_time(failover_logs_waiting{job="failover"}[1m]) > 1000
        labels: { severity: warning }
        annotations:
          summary: "more than 1,000 log events of {{ $labels.formation }} have been waiting for a minute, says {{ $labels.instance }}"
          description: "`failover logs status` shows who stores them, and whether broker and store answer."

      - alert: FailoverLogsFail
        expr: failover_logs_failing_seconds{job="failover"} > 60
        labels: { severity: warning }
        annotations:
          summary: "the log pipeline on {{ $labels.instance }} has failed for a minute ({{ $labels.circuit }}); `failover logs status` says why"
