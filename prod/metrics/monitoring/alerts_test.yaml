# For `promtool test rules`.
rule_files: [alerts.yaml]
tests:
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
