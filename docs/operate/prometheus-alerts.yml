# Alert rules for TDnode; see monitoring.md. They assume one scrape job per cluster.
# Rules over the mnode leader's metrics drop `instance`, which only names the current leader.
groups:
  - name: tdnode-disks
    rules:
      - alert: TDnodeDiskDown
        expr: max without (state) (tdnode_disk_state{state=~"failed|stalled"})
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.folder }} on {{ $labels.instance }} has failed or stalled'
      - alert: TDnodeDiskFull
        expr: tdnode_disk_state{state="full"}
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.folder }} on {{ $labels.instance }} is full'
      - alert: TDnodeDiskAlmostFull
        expr: tdnode_disk_free_bytes / tdnode_disk_size_bytes < 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.folder }} on {{ $labels.instance }} has less than 10 % free'
      - alert: TDnodeDiskShort
        expr: tdnode_disk_shortfall_bytes > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.folder }} on {{ $labels.instance }} is short of space, so undos and dropped objects are given up'
      - alert: TDnodeDiskErrors
        expr: increase(tdnode_disk_errors_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.folder }} on {{ $labels.instance }} returns errors'
      - alert: TDnodeDiskSlow
        expr: rate(tdnode_disk_sync_seconds_total[5m]) / rate(tdnode_disk_syncs_total[5m]) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Syncs of {{ $labels.folder }} on {{ $labels.instance }} take over 0.5 s on average'
  - name: tdnode-cluster
    rules:
      - alert: TDnodeScrapeFails
        expr: up{job="tdnode"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} serves no metrics'
      - alert: TDnodeDnodeOffline
        expr: max without (instance) (tdnode_dnode_status{status="offline"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Dnode {{ $labels.end_point }} is offline'
      - alert: TDnodePeerUnreachable
        expr: tdnode_peer_reachable == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has no connection to {{ $labels.end_point }}'
      - alert: TDnodeEngineSilent
        expr: min without (vgroup, db) (tdnode_vnode_responding) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'An engine thread of {{ $labels.instance }} does not respond'
      - alert: TDnodeThreadStalls
        expr: rate(tdnode_thread_stall_seconds_sum[5m]) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The {{ $labels.thread }} threads of {{ $labels.instance }} stall for over 15 s a minute'
      - alert: TDnodeInternalErrors
        expr: increase(tdnode_internal_errors_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has met a bug; its log has the stack'
      - alert: TDnodeNoMnodeLeader
        expr: max by (job) (tdnode_dnode_online) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'No dnode of {{ $labels.job }} reaches an mnode leader'
      - alert: TDnodeMnodesMissing
        expr: max without (instance) (tdnode_mnode_missing_replicas) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'An mnode of {{ $labels.job }} is not in sync'
      - alert: TDnodeNoVgroupLeader
        expr: max without (instance) (tdnode_vgroup_has_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Vgroup {{ $labels.vgroup }} of {{ $labels.db }} has no leader'
      - alert: TDnodeReplicasMissing
        expr: max without (instance) (tdnode_vgroup_missing_replicas) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Vgroup {{ $labels.vgroup }} of {{ $labels.db }} has too few replicas in sync'
      - alert: TDnodeReplicaLags
        expr: tdnode_vnode_lag_versions > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Vgroup {{ $labels.vgroup }} of {{ $labels.db }} is far behind its leader on {{ $labels.instance }}'
      - alert: TDnodeFilesDamaged
        expr: tdnode_vnode_damaged_files > 0 or tdnode_mnode_damaged_files > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has damaged files that do not heal'
  - name: tdnode-work
    rules:
      - alert: TDnodeStreamUnhealthy
        expr: tdnode_stream_failing > 0 or tdnode_stream_lag_seconds > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The continuous query of {{ $labels.db }}.{{ $labels.table }} fails or falls behind'
      - alert: TDnodeSourceUnhealthy
        expr: max without (status) (tdnode_source_status{status=~"failing|degraded"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Source {{ $labels.source }} has a fault'
      - alert: TDnodePipeUnhealthy
        expr: max without (status) (tdnode_pipe_status{status=~"failing|degraded"}) or tdnode_pipe_lag_seconds > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Pipe {{ $labels.pipe }} has a fault or falls behind'
      - alert: TDnodeInflowSilent
        expr: max without (instance) (tdnode_inflow_status{status="silent"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The sender of inflow {{ $labels.inflow }} is silent'
      - alert: TDnodeInflowDegraded
        expr: max without (instance) (tdnode_inflow_status{status="degraded"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The sender of inflow {{ $labels.inflow }} has a fault'
      - alert: TDnodeWritesRefused
        expr: increase(tdnode_memory_refused_writes_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} refuses writes for lack of memory'
      - alert: TDnodeInsertsSlow
        expr: histogram_quantile(0.99, sum by (job, le) (rate(tdnode_statement_duration_seconds_bucket{kind="insert"}[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Over 1 % of the inserts of {{ $labels.job }} take more than 0.5 s'
      - alert: TDnodeCertificateExpires
        expr: tdnode_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.parameter }} of {{ $labels.instance }} expires within 14 days'
  # `show cluster risks` has the reason and the remedy of each. `log` is the monitor's own database.
  - name: tdnode-risks
    rules:
      - alert: TDnodeSingleCopy
        expr: max without (instance) (tdnode_database_risk{db!="log",status="loses_all"})
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'One lost disk can destroy the rows of {{ $labels.db }}'
      - alert: TDnodeNewestRowsAtRisk
        expr: max without (instance, risk) (tdnode_database_risk{db!="log",status="loses_newest"})
        for: 15m
        labels: { severity: info }
        annotations:
          summary: 'A failure or a power cut can lose acknowledged rows of {{ $labels.db }}'
      - alert: TDnodeOutageRisk
        expr: max without (instance, risk) (tdnode_database_risk{db!="log",status="outage"})
        for: 15m
        labels: { severity: info }
        annotations:
          summary: 'One failure can stop {{ $labels.db }}'
      - alert: TDnodeBackupMissing
        expr: max without (instance) (tdnode_database_risk{db!="log",status="no_backup"})
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.db }} has no backup'
      - alert: TDnodeBackupUnknown
        expr: max without (instance) (tdnode_database_risk{db!="log",risk="backup",status="unknown"})
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The backups of {{ $labels.db }} cannot be listed'
      - alert: TDnodeBackupOld
        expr: max without (instance) (tdnode_database_risk{status="old_backup"})
        labels: { severity: warning }
        annotations:
          summary: 'The newest backup of {{ $labels.db }} is over two days old, and over twice backupInterval'
      - alert: TDnodeDiskFillsUp
        expr: max without (instance) (tdnode_database_risk{status="full_soon"})
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'At the present rate, a disk of {{ $labels.db }} is full within a week'
