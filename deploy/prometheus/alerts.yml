# Alerts for every formation that is scraped under the job "failover" with a "formation" label.
#   promtool check rules alerts.yml
#   promtool test rules alerts.test.yml
# See docs/operate/monitoring.md#alerts.

groups:
  - name: failover
    rules:
      - alert: FailoverNotServing
        # A partitioned node may not see the primary, so use the maximum over all nodes.
        expr: max by (formation, partition) (failover_partition_serving{job="failover"}) == 0
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: "partition {{ $labels.partition }} of {{ $labels.formation }} has had no serving primary for 5 s"
          description: "A failover normally takes less than a second. Run `failover status` to see whether a majority of the voters or every in-sync replica is down."

      - alert: FailoverRequestsFail
        # Use the worst node: its clients fail even if those of other nodes do not.
        expr: max by (formation, cause) (failover_outage_partitions{job="failover"}) > 0
        for: 5s
        labels: { severity: critical }
        annotations:
          summary: "requests are failing for {{ $value }} partitions of {{ $labels.formation }}: {{ $labels.cause }}"
          description: "`failover status` and GET /health give the cause and the remedy."

      - alert: FailoverTailFiles
        expr: failover_tail_files{job="failover"} > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has tail files with writes that are missing from the store; `failover status` lists the files"

      - alert: FailoverSettingsDiffer
        expr: max by (formation) (failover_differing_settings{job="failover"}) > 0
        for: 1h
        labels: { severity: info }
        annotations:
          summary: "settings have differed between the nodes of {{ $labels.formation }} for an hour; `failover status` lists them"

      - alert: FailoverFormationSilent
        expr: sum by (formation) (up{job="failover"}) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "all nodes of {{ $labels.formation }} are unreachable"

      - alert: FailoverNodeDown
        expr: up{job="failover"} == 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.formation }} is unreachable"
          description: "Restart the node. It catches up and rejoins automatically, and does not resume its former role on its own."

      - alert: FailoverNoSecondCopy
        # With more than two copies, raise the threshold to their number.
        expr: max by (formation, partition) (failover_in_sync_replicas{job="failover"}) < 2
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "partition {{ $labels.partition }} of {{ $labels.formation }} has only one in-sync replica and cannot tolerate its loss"

      - alert: FailoverHappened
        # Both the deciding node and the new primary count a failover, so a sum would count it twice.
        expr: max by (formation) (increase(failover_events_total{job="failover", kind="failover"}[10m])) > 0
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.formation }} had an automatic failover"
          description: "Run `failover history` for the cause."

      - alert: FailoverAlarm
        expr: max by (formation) (failover_alarms{job="failover"}) > 0
        for: 5s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.formation }} has an active alarm; `failover status` shows it"
          description: "Typical causes are repeated failovers, tail files, a replica that stays out of sync, and clock drift."

      - alert: FailoverNodeProblem
        expr: failover_node_problems{job="failover"} > 0
        for: 15s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} reports {{ $value }} problems; GET /health on that node lists them"

      - alert: FailoverApplicationUnhealthy
        expr: failover_application_healthy{job="failover"} == 0
        for: 15s
        labels: { severity: warning }
        annotations:
          summary: "the health check on {{ $labels.instance }} is failing; GET /health on that node gives the reason"

      - alert: FailoverApplicationNotServing
        expr: max by (formation) (failover_application_serving{job="failover"}) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "the application of {{ $labels.formation }} has no primary; run `failover status`"

      - alert: FailoverApplicationNotEligible
        expr: failover_application_eligible{job="failover"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "the application on {{ $labels.node }} is not in sync, and cannot be promoted"

      - alert: FailoverEntriesGivenUp
        expr: increase(messages_lost_total{job="failover"}[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} had committed writes that the new primary lacks; review its tail files"

      - alert: FailoverPausedForLong
        expr: max by (formation) (failover_paused{job="failover"}) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "automatic failover of {{ $labels.formation }} has been paused for an hour; run `failover resume`"

      - alert: FailoverReplicaFallsBehind
        expr: min_over_time(failover_replica_lag_entries{job="failover"}[2m]) > 1000
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} has been more than 1,000 entries behind in partition {{ $labels.partition }} for two minutes, as reported by {{ $labels.instance }}"

      - alert: FailoverHeartbeatsLate
        # A quarter of a second is ten heartbeats with the default interval of 25 ms.
        expr: min_over_time(leader_heartbeat_age_seconds{job="failover"}[30s]) > 0.25
        labels: { severity: warning }
        annotations:
          summary: "the primary's heartbeats reach {{ $labels.instance }} late; check for CPU starvation and network delay"

      - alert: FailoverDiskSlow
        expr: histogram_quantile(0.99, sum by (formation, instance, le) (rate(failover_log_fsync_duration_seconds_bucket{job="failover"}[5m]))) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "p99 fsync latency on {{ $labels.instance }} exceeds 100 ms, which delays writes"

      - alert: FailoverNearlyFull
        expr: failover_store_bytes{job="failover"} > 0.8 * failover_store_limit_bytes{job="failover"}
        labels: { severity: warning }
        annotations:
          summary: "partition {{ $labels.partition }} uses more than 80% of its memory limit on {{ $labels.instance }}"
          description: "At the limit, writes that add data are rejected. Delete keys, or give every data node more memory."

      - alert: FailoverBackupOld
        # For a daily backup. A node that is cut off may not know of the last one, so use the minimum.
        expr: min by (formation) (failover_backup_age_seconds{job="failover"}) > 26 * 3600
        labels: { severity: warning }
        annotations:
          summary: "the last backup of {{ $labels.formation }} is more than 26 hours old; check the job that runs `failover backup`"

      - alert: FailoverBackupMissing
        expr: max by (formation) (failover_store_entries{job="failover"}) > 0 unless on (formation) failover_backup_age_seconds{job="failover"}
        for: 26h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.formation }} has keys and no backup; schedule `failover backup`"

      - alert: FailoverLogsWait
        expr: min_over_time(failover_logs_waiting{job="failover"}[1m]) > 1000
        labels: { severity: warning }
        annotations:
          summary: "more than 1,000 log events of {{ $labels.formation }} have been waiting for a minute, as reported by {{ $labels.instance }}"
          description: "`failover logs status` shows which node stores them, and whether the broker and the store are reachable."

      - alert: FailoverLogsLost
        expr: failover_logs_losses{job="failover"} > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has found that accepted log events are missing; `failover logs status` says which"

      - alert: FailoverLogsFail
        expr: failover_logs_failing_seconds{job="failover"} > 60
        labels: { severity: warning }
        annotations:
          summary: "the log pipeline on {{ $labels.instance }} has been failing for a minute ({{ $labels.circuit }}); `failover logs status` gives the reason"
