# Prometheus alert rules for GraphDB. Scrape each cluster in its own job, whose name begins with
# "graphdb". See docs/operating/monitoring.md.
groups:
  - name: graphdb
    rules:
      - alert: GraphDBNodeDown
        expr: >-
          up{job=~"graphdb.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
      # With service discovery, a target that is gone has no series `up`.
      - alert: GraphDBClusterGone
        expr: >-
          (group by (job) (last_over_time(up{job=~"graphdb.*"}[1d]))
          unless on (job) up{job=~"graphdb.*"})
          or on () absent(up{job=~"graphdb.*"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus finds no node of {{ or $labels.job "any cluster" }}'
          description: >-
            Check the pods and the service discovery. If the cluster was removed on purpose and
            others remain, the alert ends after a day.
      - alert: GraphDBNodeNotReady
        expr: >-
          graphdb_ready == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: >-
            Its /readyz gives the reason. A replaced node is not ready until it has its replicas.
      - alert: GraphDBNodeUnfit
        expr: >-
          avg_over_time(graphdb_node_unfit[2m]) > 0.25
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is unfit: {{ $labels.reason }}"
          description: >-
            Stop no other node. See "Unfit nodes" in docs/operating/monitoring.md.
      - alert: GraphDBNodeRestarts
        expr: >-
          changes(process_start_time_seconds{job=~"graphdb.*"}[30m]) >= 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps restarting; its journal says why"
      - alert: GraphDBClockDiffers
        expr: >-
          graphdb_clock_offset_seconds != 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs by {{ $value }} s from the others"
      - alert: GraphDBGroupWithoutLeader
        expr: >-
          sum by (job, group) (graphdb_raft_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} has no leader"
      # A node that is cut off sees the others as down, so the most favorable view counts.
      - alert: GraphDBGroupWithoutMajority
        expr: >-
          max by (job, group) (graphdb_group_has_majority) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} has no majority"
          description: >-
            Start the nodes that graphdb-cli cluster status names. Only if their data is lost,
            run graphdb-cli cluster recover.
      - alert: GraphDBReplicasMissing
        expr: >-
          min by (job, group) (graphdb_group_replicas_missing) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} is short of replicas"
          description: >-
            Start the nodes that graphdb-cli cluster status names, or follow its advice to replace
            or remove them. Stop no other node.
      - alert: GraphDBMoveBlocked
        expr: >-
          min by (job, group) (graphdb_group_replicas_blocked) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A replica of group {{ $labels.group }} waits for a node that is down"
          description: >-
            Start the node that graphdb-cli cluster status names, or run graphdb-cli node drain.
      - alert: GraphDBZoneIndispensable
        expr: >-
          min by (job) (graphdb_zones_indispensable) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The cluster would not survive the loss of a zone"
          description: >-
            graphdb-cli cluster status names the zone and the groups.
      - alert: GraphDBPeerUnreachable
        expr: >-
          graphdb_peers_connected < graphdb_peers
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has lost a peer"
      - alert: GraphDBLeadersUnstable
        expr: >-
          increase(graphdb_raft_elections_total[10m]) > 30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Leaders keep changing"
      - alert: GraphDBReplicaLags
        expr: >-
          graphdb_raft_lag_entries > 5000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} lags on {{ $labels.instance }}"
      - alert: GraphDBReadsSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, le)
          (rate(graphdb_operation_seconds_bucket{kind="read"}[5m]))) > 0.02
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The 99th percentile of reads is above 20 ms"
      - alert: GraphDBWritesSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, le)
          (rate(graphdb_operation_seconds_bucket{kind="write"}[5m]))) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The 99th percentile of writes is above 50 ms"
      - alert: GraphDBWritesVerySlow
        expr: >-
          histogram_quantile(0.99, sum by (job, le)
          (rate(graphdb_operation_seconds_bucket{kind="write"}[5m]))) > 0.1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The 99th percentile of writes is above 100 ms"
      - alert: GraphDBRequestsFail
        expr: >-
          sum by (job) (rate(graphdb_operation_errors_total[5m]))
          > 0.01 * sum by (job) (rate(graphdb_operation_seconds_count[5m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of requests fail"
      - alert: GraphDBDiskFilling
        expr: >-
          graphdb_disk_free_bytes < 4 * graphdb_disk_min_free_bytes
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full"
      - alert: GraphDBDiskFull
        expr: >-
          graphdb_disk_free_bytes < graphdb_disk_min_free_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full"
      - alert: GraphDBDiskSlow
        expr: >-
          histogram_quantile(0.99, rate(graphdb_fsync_seconds_bucket[5m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs on {{ $labels.instance }} take more than 50 ms"
      - alert: GraphDBWritesStall
        expr: >-
          avg_over_time(graphdb_storage_write_stall[5m]) > 0.2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Compaction on {{ $labels.instance }} cannot keep up"
      - alert: GraphDBEventLoopBlocked
        expr: >-
          graphdb_loop_blocked_seconds > 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The event loop of {{ $labels.instance }} is blocked"
      - alert: GraphDBMemoryBudgetReached
        expr: >-
          increase(graphdb_query_memory_refusals_total[10m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Statements fail at query.memory_budget"
      - alert: GraphDBCertificateExpires
        expr: >-
          graphdb_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.key }} of {{ $labels.instance }} expires within 30 days"
      - alert: GraphDBLoginsFail
        expr: >-
          increase(graphdb_failed_logins_total[10m]) > 20
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Logins fail on {{ $labels.instance }}; see its audit log"
      - alert: GraphDBMigrationLags
        expr: >-
          graphdb_migration_lag_seconds > 5
          and on (instance) graphdb_migration_phase{phase="streaming"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The follower of the live migration is more than 5 s behind"
      - alert: GraphDBMigrationStopped
        expr: >-
          graphdb_migration_phase{phase="stopped"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The live migration has stopped"
      - alert: GraphDBMigrationReadsDiffer
        expr: >-
          increase(graphdb_migration_read_mismatches_total[10m]) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The two sides of the live migration return different results"
      - alert: GraphDBBackupOld
        expr: >-
          min by (job) (graphdb_backup_age_seconds - 2 * graphdb_backup_flush_interval_seconds) > 60
          and max by (job) (graphdb_backup_restorable) == 1
          unless max by (job) (graphdb_backup_waiting) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The newest moment that the backup can restore is more than a minute overdue"
      - alert: GraphDBBackupFails
        expr: >-
          max by (job) (graphdb_backup_failing) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The backup keeps failing; see graphdb-cli backup status"
      - alert: GraphDBBackupIncomplete
        expr: >-
          max by (job) (graphdb_backup_restorable) == 0
          unless max by (job) (graphdb_backup_waiting) == 1
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "The backup has no complete full snapshot after 6 hours"
      - alert: GraphDBBackupGap
        expr: >-
          max by (job) (increase(graphdb_backup_gaps_total[1h])) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The backup had to begin again, so a period cannot be restored"
      - alert: GraphDBBackupLoss
        expr: >-
          max by (job) (increase(graphdb_backup_losses_total[1h])) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The target has lost part of the backup; see graphdb-cli backup status"
      - alert: GraphDBBackupLacksRights
        expr: >-
          max by (job) (graphdb_backup_missing_rights) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The backup cannot list or delete in its target"
      - alert: GraphDBBackupStopped
        expr: >-
          max by (job) (graphdb_backup_running) == 0
          and max by (job) (max_over_time(graphdb_backup_running[7d])) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The backup was stopped, or not started again after a restore"
      - alert: GraphDBDataDamaged
        expr: >-
          max_over_time(graphdb_scrub_damaged[5m]) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has damaged data; see graphdb-cli cluster scrub status"
      - alert: GraphDBDamageRepaired
        expr: >-
          graphdb_scrub_repaired == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} was damaged, and has been rebuilt automatically"
          description: >-
            Check its disk, and run graphdb-cli cluster scrub acknowledge.
      - alert: GraphDBReplicasDisagree
        expr: >-
          max by (job) (graphdb_scrub_disputed_groups) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Replicas differ, and nothing shows which is intact"
      - alert: GraphDBScrubOverdue
        expr: >-
          graphdb_scrub_age_seconds > 3 * graphdb_scrub_period_seconds
          and graphdb_scrub_period_seconds > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The data of {{ $labels.instance }} has not been checked for three periods"
      - alert: GraphDBCollectionBehind
        expr: >-
          max by (job, group, cause) (graphdb_collection_waiting{cause!="retention"}) == 1
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "The garbage of group {{ $labels.group }} waits for: {{ $labels.cause }}"
          description: >-
            Its disk use grows meanwhile. See "Garbage collection" in docs/operating/monitoring.md.
      - alert: GraphDBLogLinesDropped
        expr: >-
          increase(graphdb_log_lines_dropped_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops log lines"
          description: >-
            Its standard error is blocked or fails. graphdb-cli logs shows the latest lines.
      - alert: GraphDBUpgradeHeld
        expr: >-
          max by (job) (graphdb_upgrade_held) == 1
        for: 7d
        labels: {severity: warning}
        annotations:
          summary: "An upgrade has not been finalized for a week"
