# Alerts for floeberg. docs/metrics.md says how to install them.
#
# Each cluster is a job whose name begins with "floeberg". Severity "critical" means that requests fail or that data
# is at risk; "warning" means that this may follow.
groups:
  - name: floeberg
    rules:
      - record: floeberg:failed_requests:ratio_rate5m
        expr: |
          sum by (job) (rate(floeberg_request_duration_seconds_count{status=~"5..",route!="/ready"}[5m]))
          / sum by (job) (rate(floeberg_request_duration_seconds_count{route!="/ready"}[5m]))
      - record: floeberg:failed_requests:ratio_rate30m
        expr: |
          sum by (job) (rate(floeberg_request_duration_seconds_count{status=~"5..",route!="/ready"}[30m]))
          / sum by (job) (rate(floeberg_request_duration_seconds_count{route!="/ready"}[30m]))
      - record: floeberg:failed_requests:ratio_rate1h
        expr: |
          sum by (job) (rate(floeberg_request_duration_seconds_count{status=~"5..",route!="/ready"}[1h]))
          / sum by (job) (rate(floeberg_request_duration_seconds_count{route!="/ready"}[1h]))
      - record: floeberg:failed_requests:ratio_rate6h
        expr: |
          sum by (job) (rate(floeberg_request_duration_seconds_count{status=~"5..",route!="/ready"}[6h]))
          / sum by (job) (rate(floeberg_request_duration_seconds_count{route!="/ready"}[6h]))

      - alert: FloebergNoLeader
        expr: count by (job) (up{job=~"floeberg.*"}) unless on (job) (floeberg_raft_state{state="Leader"} == 1)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no leader: all writes fail."
          runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#quorum-is-lost
      # Pods that are pending have no address, so they have no series "up", and no other alert fires.
      # The first line names each cluster that had nodes; the second fires if there has been no cluster at all.
      - alert: FloebergNoNodes
        expr: |
          count by (job) (present_over_time(up{job=~"floeberg.*"}[1d])) unless on (job) up{job=~"floeberg.*"}
          or absent_over_time(up{job=~"floeberg.*"}[1d])
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus finds no node of {{ or $labels.job "floeberg" }}: all pods may be pending.'
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#no-kubernetes-pod-is-ready
      # A cluster of one node never had any redundancy.
      - alert: FloebergRedundancyLost
        expr: |
          max by (job) (floeberg_cluster_failure_tolerance) == 0
          and max by (job) (sum by (job, instance) (floeberg_cluster_members)) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} stops all writes if one more node fails."
          runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#one-node-is-down
      - alert: FloebergNodeDown
        expr: up{job=~"floeberg.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down, or Prometheus can't reach it."
          runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#one-node-is-down
      - alert: FloebergProxyFails
        expr: floeberg_proxy_problems > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The proxy of {{ $labels.instance }} is stopped, has a wrong certificate, or is not updated."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#a-proxy-fails
      - alert: FloebergVirtualIPLost
        expr: max by (job) (floeberg_virtual_ip_holders) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No machine of {{ $labels.job }} holds the virtual IP: clients can't connect."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#a-proxy-fails
      - alert: FloebergVirtualIPShared
        expr: max by (job) (floeberg_virtual_ip_holders) > 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Several machines of {{ $labels.job }} hold the virtual IP."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#a-proxy-fails
      - alert: FloebergNodeBehind
        expr: floeberg_raft_applied_index < on (job) group_left () max by (job) (floeberg_raft_commit_index offset 1m)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is more than a minute behind the leader and gets no requests."
          runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#a-disk-is-slow-or-full
      - alert: FloebergCommitsSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(floeberg_raft_apply_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is the leader, and 1 % of its writes take longer than {{ $value | humanizeDuration }}."
          runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#a-disk-is-slow-or-full
      - alert: FloebergCommitConflicts
        expr: |
          sum by (job) (rate(floeberg_commit_conflicts_total[10m])) > 1
          and sum by (job) (rate(floeberg_commit_conflicts_total[10m])) > 0.5 * sum by (job) (rate(floeberg_raft_transactions_total[10m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "More than half of the changes in {{ $labels.job }} conflict with others: retries slow the clients down."
          runbook_url: file:///usr/share/doc/floeberg/docs/clients.md#many-writers-of-one-table
      # Twice --backup-upload-interval.
      - alert: FloebergSnapshotOld
        expr: min by (job) (floeberg_snapshot_age_seconds) > 7200
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The newest backup of {{ $labels.job }} is {{ $value | humanizeDuration }} old."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#backups-fail
      # Also before the first backup, when there is no age.
      - alert: FloebergSnapshotsFail
        expr: sum by (job) (increase(floeberg_snapshot_upload_failures_total[30m])) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} can't write to its backup store."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#backups-fail
      - alert: FloebergLogNotArchived
        expr: |
          floeberg_log_archive_gap > 0
          or floeberg_log_archive_index < floeberg_raft_commit_index offset 10m
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is the leader and does not archive its log: the latest changes are in no backup."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#backups-fail
      # A Raft snapshot from the leader needs as much space as the state, and the log up to 1 GB.
      - alert: FloebergDiskAlmostFull
        expr: floeberg_data_dir_free_bytes < 2e9 + floeberg_pebble_disk_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has only {{ $value | humanize1024 }}B left for its data directory."
          runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#a-disk-is-slow-or-full
      - alert: FloebergDiskHangs
        expr: floeberg_disk_hang_seconds > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} hangs: an access has taken {{ $value | humanizeDuration }}."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#a-disk-hangs
      - alert: FloebergCertificateExpires
        expr: floeberg_certificate_expiry_seconds < 30 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The certificate {{ $labels.use }} of {{ $labels.instance }} has less than 30 days left."
          runbook_url: file:///usr/share/doc/floeberg/docs/security.md#renew-certificates
      - alert: FloebergKeyExpires
        expr: max by (job) (floeberg_keys_expiring) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "API keys of {{ $labels.job }} expire soon; floeberg cluster status names them."
          runbook_url: file:///usr/share/doc/floeberg/docs/authentication.md#keys-that-expire
      - alert: FloebergAuditLogFails
        expr: floeberg_audit_sink_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} can't write its audit log to {{ $labels.sink }}."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#the-audit-log-fails
      - alert: FloebergClockWrong
        expr: abs(floeberg_clock_difference_seconds) > 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the others' by {{ $value | humanizeDuration }}."
          runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#a-clock-is-wrong
      - alert: FloebergTimeAhead
        expr: max by (job) (floeberg_time_ahead_seconds) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The cluster's time is {{ $value | humanizeDuration }} ahead of the clocks."
          runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#a-clock-is-wrong
      - alert: FloebergStatesDiffer
        expr: floeberg_state_divergence > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} found members whose data differs: {{ $value }}."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#verify
      - alert: FloebergReverted
        expr: max by (job) (floeberg_cluster_reverted) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} was reverted to an earlier state: its backup store has changes that it lacks."
          runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#all-machines-were-reverted
      - alert: FloebergTwoClusters
        expr: max by (job) (floeberg_cluster_superseded + floeberg_cluster_predecessor_hosts) > 0
        labels: {severity: critical}
        annotations:
          summary: "Split brain: in {{ $labels.job }}, nodes from before and after a recovery are running: the old ones refuse changes."
          runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#two-clusters-after-a-recovery
      - alert: FloebergSecretsLocked
        expr: floeberg_secret_data_keys_closed > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} can't decrypt the secrets of warehouses: requests for these fail."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#the-secret-key-is-missing
      - alert: FloebergStoreFails
        expr: floeberg_warehouse_stores_failing > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} can't use the object store of a warehouse: commits fail."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#the-object-store-fails
      - alert: FloebergIdentityProviderDown
        expr: floeberg_identity_providers_unreachable > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} can't reach an identity provider: logins may fail."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#an-identity-provider-is-down
      - alert: FloebergTablesDamaged
        expr: max by (job) (floeberg_damaged_tables) > 0
        labels: {severity: critical}
        annotations:
          summary: "Tables of {{ $labels.job }} have lost files: {{ $value }}. Queries on them fail."
          runbook_url: file:///usr/share/doc/floeberg/docs/second-site.md#repair-a-damaged-table
      - alert: FloebergMaintenanceStuck
        expr: max by (job) (floeberg_maintenance_stuck_tables) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Tables of {{ $labels.job }} whose maintenance keeps failing or is stopped by a safety check: {{ $value }}."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#maintenance-is-stuck
      - alert: FloebergErasureOverdue
        expr: max by (job) (floeberg_erasure_overdue_tables) > 0
        labels: {severity: warning}
        annotations:
          summary: "Tables of {{ $labels.job }} that may store deleted data beyond their deadline: {{ $value }}."
          runbook_url: file:///usr/share/doc/floeberg/docs/maintenance.md#blockers
      - alert: FloebergMaintenanceBacklog
        expr: |
          max by (job) (floeberg_maintenance_backlog_tables) > 0
          and max by (job) (floeberg_maintenance_backlog_tables) >= max by (job) (floeberg_maintenance_backlog_tables offset 1h)
        for: 3h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} tables of {{ $labels.job }} wait for maintenance, and their number does not fall."
          runbook_url: file:///usr/share/doc/floeberg/docs/maintenance.md#the-backlog-grows
      - alert: FloebergHistoryShort
        expr: |
          min by (job) (floeberg_history_reach_seconds and floeberg_history_cut_by_size == 1)
          < max by (job) (floeberg_history_max_age_seconds) / 2
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The size limit has cut the history of {{ $labels.job }} to {{ $value | humanizeDuration }}: older changes can't be undone."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#history-is-too-short
      # 2 % of a month's error budget in an hour. The budget is 0.1 % of all requests.
      - alert: FloebergRequestsFail
        expr: |
          floeberg:failed_requests:ratio_rate5m > 14.4 * 0.001
          and floeberg:failed_requests:ratio_rate1h > 14.4 * 0.001
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.job }} fail."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#requests-fail
      # 5 % of a month's error budget in six hours.
      - alert: FloebergRequestsFail
        expr: |
          floeberg:failed_requests:ratio_rate30m > 6 * 0.001
          and floeberg:failed_requests:ratio_rate6h > 6 * 0.001
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.job }} fail."
          runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#requests-fail
      # These two report each problem of "floeberg cluster status", unless a rule above already reports its cause.
      # Keep them last, because they read the state of the other alerts.
      - alert: FloebergCriticalProblem
        expr: |
          max by (job, code) (floeberg_health_problems{severity="critical"}) > 0
          unless on (job, code) (floeberg_health_alert_info and on (job, alertname) ALERTS{job=~"floeberg.*"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has the problem {{ $labels.code }}: floeberg cluster status shows the details and the fix."
          runbook_url: file:///usr/share/doc/floeberg/docs/problems.md#codes
      - alert: FloebergProblem
        expr: |
          max by (job, code) (floeberg_health_problems{severity="warning"}) > 0
          unless on (job, code) (floeberg_health_alert_info and on (job, alertname) ALERTS{job=~"floeberg.*"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has the problem {{ $labels.code }}: floeberg cluster status shows the details and the fix."
          runbook_url: file:///usr/share/doc/floeberg/docs/problems.md#codes
