# For `promtool test rules`.
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      # Node b is cut off from the start. Shard 2 loses a replica, and later its majority.
      - series: graphdb_group_has_majority{job="graphdb", instance="a", group="2"}
        values: 1+0x19 0+0x40
      - series: graphdb_group_has_majority{job="graphdb", instance="b", group="2"}
        values: 0+0x60
      - series: graphdb_group_replicas_missing{job="graphdb", instance="a", group="2"}
        values: 0+0x11 1+0x48
      - series: graphdb_group_replicas_missing{job="graphdb", instance="b", group="2"}
        values: 2+0x60
      - series: graphdb_group_replicas_blocked{job="graphdb", instance="a", group="2"}
        values: 0+0x11 1+0x48
      - series: graphdb_zones_indispensable{job="graphdb", instance="a"}
        values: 0+0x11 2+0x48
    alert_rule_test:
      - {eval_time: 11m, alertname: GraphDBGroupWithoutMajority, exp_alerts: []}
      - eval_time: 50m
        alertname: GraphDBGroupWithoutMajority
        exp_alerts:
          - exp_labels: {job: graphdb, group: "2", severity: critical}
            exp_annotations:
              summary: Group 2 has no majority
              description: >-
                Start the nodes that graphdb-cli cluster status names. Only if their data is lost,
                run graphdb-cli cluster recover.
      - {eval_time: 11m, alertname: GraphDBReplicasMissing, exp_alerts: []}
      - eval_time: 50m
        alertname: GraphDBReplicasMissing
        exp_alerts:
          - exp_labels: {job: graphdb, group: "2", severity: warning}
            exp_annotations:
              summary: Group 2 is short of replicas
              description: >-
                Start the nodes that graphdb-cli cluster status names, or follow its advice to replace
                or remove them. Stop no other node.
      - {eval_time: 11m, alertname: GraphDBMoveBlocked, exp_alerts: []}
      - eval_time: 50m
        alertname: GraphDBMoveBlocked
        exp_alerts:
          - exp_labels: {job: graphdb, group: "2", severity: warning}
            exp_annotations:
              summary: A replica of group 2 waits for a node that is down
              description: >-
                Start the node that graphdb-cli cluster status names, or run graphdb-cli node drain.
      - {eval_time: 11m, alertname: GraphDBZoneIndispensable, exp_alerts: []}
      - eval_time: 50m
        alertname: GraphDBZoneIndispensable
        exp_alerts:
          - exp_labels: {job: graphdb, severity: warning}
            exp_annotations:
              summary: The cluster would not survive the loss of a zone
              description: >-
                graphdb-cli cluster status names the zone and the groups.
  - interval: 1m
    input_series:
      - series: graphdb_disk_free_bytes{instance="a"}
        values: 900 900 50 50 50
      - series: graphdb_disk_min_free_bytes{instance="a"}
        values: 100+0x4
      - series: graphdb_operation_seconds_bucket{job="graphdb", kind="write", le="0.05"}
        values: 0+95x30
      - series: graphdb_operation_seconds_bucket{job="graphdb", kind="write", le="0.1"}
        values: 0+100x30
      - series: graphdb_operation_seconds_bucket{job="graphdb", kind="write", le="+Inf"}
        values: 0+100x30
    alert_rule_test:
      - {eval_time: 1m, alertname: GraphDBDiskFull, exp_alerts: []}
      - eval_time: 4m
        alertname: GraphDBDiskFull
        exp_alerts:
          - exp_labels: {instance: a, severity: critical}
            exp_annotations: {summary: The disk of a is full}
      - {eval_time: 20m, alertname: GraphDBWritesVerySlow, exp_alerts: []}
      - eval_time: 20m
        alertname: GraphDBWritesSlow
        exp_alerts:
          - exp_labels: {job: graphdb, severity: warning}
            exp_annotations: {summary: The 99th percentile of writes is above 50 ms}
  - interval: 1m
    input_series:
      - series: graphdb_backup_age_seconds{job="graphdb", instance="a"}
        values: 3 4 2 3 4 64+60x10
      # A node that is cut off does not learn of newer moments.
      - series: graphdb_backup_age_seconds{job="graphdb", instance="b"}
        values: 1000+60x15
      - series: graphdb_backup_flush_interval_seconds{job="graphdb", instance="a"}
        values: 5+0x15
      - series: graphdb_backup_flush_interval_seconds{job="graphdb", instance="b"}
        values: 5+0x15
      - series: graphdb_backup_restorable{job="graphdb", instance="a"}
        values: 1+0x15
    alert_rule_test:
      - {eval_time: 5m, alertname: GraphDBBackupOld, exp_alerts: []}
      - eval_time: 10m
        alertname: GraphDBBackupOld
        exp_alerts:
          - exp_labels: {job: graphdb, severity: critical}
            exp_annotations:
              summary: The newest moment that the backup can restore is more than a minute overdue
  - interval: 1m
    input_series:
      # A restored cluster takes the place of one that had a backup.
      - series: graphdb_backup_running{job="restored", instance="a"}
        values: 1 1 1 stale
      - series: graphdb_backup_running{job="restored", instance="b"}
        values: _x10 0+0x30
      - series: graphdb_backup_running{job="never", instance="c"}
        values: 0+0x40
      - series: graphdb_backup_losses_total{job="graphdb", instance="d"}
        values: 0 0 0 1+0x10
    alert_rule_test:
      - eval_time: 30m
        alertname: GraphDBBackupStopped
        exp_alerts:
          - exp_labels: {job: restored, severity: warning}
            exp_annotations:
              summary: The backup was stopped, or not started again after a restore
      - {eval_time: 2m, alertname: GraphDBBackupLoss, exp_alerts: []}
      - eval_time: 6m
        alertname: GraphDBBackupLoss
        exp_alerts:
          - exp_labels: {job: graphdb, severity: critical}
            exp_annotations:
              summary: The target has lost part of the backup; see graphdb-cli backup status
  - interval: 1m
    input_series:
      # One node of the first cluster disappears, then its other one, and then the second cluster.
      - series: up{job="graphdb-a", instance="a1"}
        values: 1+0x4 stale
      - series: up{job="graphdb-a", instance="a2"}
        values: 1+0x9 stale
      - series: up{job="graphdb-b", instance="b1"}
        values: 1+0x19 stale
    alert_rule_test:
      - {eval_time: 9m, alertname: GraphDBClusterGone, exp_alerts: []}
      - eval_time: 12m
        alertname: GraphDBClusterGone
        exp_alerts:
          - exp_labels: {job: graphdb-a, severity: critical}
            exp_annotations:
              summary: Prometheus finds no node of graphdb-a
              description: &gone >-
                Check the pods and the service discovery. If the cluster was removed on purpose and
                others remain, the alert ends after a day.
      - eval_time: 25h
        alertname: GraphDBClusterGone
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: Prometheus finds no node of any cluster, description: *gone}
  - interval: 1m
    input_series:
      - series: graphdb_node_unfit{job="graphdb", instance="a", reason="slow_disk"}
        values: 0 1+0x9 0+0x9
      - series: graphdb_node_unfit{job="graphdb", instance="b", reason="slow_disk"}
        values: 0+0x20
      # One restart is an upgrade.
      - series: process_start_time_seconds{job="graphdb", instance="a"}
        values: 1 2+0x20
      - series: process_start_time_seconds{job="graphdb", instance="b"}
        values: 1 2 3 4+0x18
      - series: graphdb_clock_offset_seconds{job="graphdb", instance="a"}
        values: 0 -60+0x9
    alert_rule_test:
      - eval_time: 5m
        alertname: GraphDBNodeUnfit
        exp_alerts:
          - exp_labels: {job: graphdb, instance: a, reason: slow_disk, severity: warning}
            exp_annotations:
              summary: "a is unfit: slow_disk"
              description: Stop no other node. See "Unfit nodes" in docs/operating/monitoring.md.
      - {eval_time: 15m, alertname: GraphDBNodeUnfit, exp_alerts: []}
      - eval_time: 5m
        alertname: GraphDBNodeRestarts
        exp_alerts:
          - exp_labels: {job: graphdb, instance: b, severity: warning}
            exp_annotations: {summary: b keeps restarting; its journal says why}
      - eval_time: 5m
        alertname: GraphDBClockDiffers
        exp_alerts:
          - exp_labels: {job: graphdb, instance: a, severity: warning}
            exp_annotations: {summary: The clock of a differs by -60 s from the others}
