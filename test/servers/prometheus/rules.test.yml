# Tests of the alerts, for "promtool test rules": each alert stays silent first, and fires later.
rule_files: [../../../deploy/prometheus/floeberg.rules.yml]
evaluation_interval: 1m

tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="floeberg",instance="n1"}', values: '1x20'}
      - {series: 'floeberg_raft_state{job="floeberg",instance="n1",state="Leader"}', values: '1x10 0x10'}
    alert_rule_test:
      - {alertname: FloebergNoLeader, eval_time: 10m}
      - alertname: FloebergNoLeader
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, job: floeberg}
            exp_annotations:
              summary: "floeberg has no leader: all writes fail."
              runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#quorum-is-lost
  # All pods of one cluster become pending. The other cluster has only one target left, which is down.
  - interval: 1m
    input_series:
      - {series: 'up{job="floeberg/a/lake",instance="n1"}', values: '1x10 stale'}
      - {series: 'up{job="floeberg/a/lake",instance="n2"}', values: '1x10 stale'}
      - {series: 'up{job="floeberg/b/lake",instance="n3"}', values: '1x10 stale'}
      - {series: 'up{job="floeberg/b/lake",instance="n4"}', values: '1x10 0x20'}
    alert_rule_test:
      - {alertname: FloebergNoNodes, eval_time: 14m}
      - alertname: FloebergNoNodes
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: critical, job: floeberg/a/lake}
            exp_annotations:
              summary: "Prometheus finds no node of floeberg/a/lake: all pods may be pending."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#no-kubernetes-pod-is-ready
  # The pods are pending since the installation. Later they start, and are pending again.
  - interval: 1m
    input_series:
      - {series: 'up{job="other",instance="n1"}', values: '1x30'}
      - {series: 'up{job="floeberg",instance="n1"}', values: '_x10 1x5 stale'}
    alert_rule_test:
      - {alertname: FloebergNoNodes, eval_time: 4m}
      - alertname: FloebergNoNodes
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: &no-nodes
              summary: "Prometheus finds no node of floeberg: all pods may be pending."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#no-kubernetes-pod-is-ready
      - {alertname: FloebergNoNodes, eval_time: 12m}
      - alertname: FloebergNoNodes
        eval_time: 25m
        exp_alerts: [{exp_labels: {severity: critical, job: floeberg}, exp_annotations: *no-nodes}]
  - interval: 1m
    input_series:
      - {series: 'floeberg_proxy_problems{job="floeberg",instance="n1"}', values: '0x10 1x20'}
    alert_rule_test:
      - {alertname: FloebergProxyFails, eval_time: 10m}
      - alertname: FloebergProxyFails
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg, instance: n1}
            exp_annotations:
              summary: "The proxy of n1 is stopped, has a wrong certificate, or is not updated."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#a-proxy-fails
  - interval: 1m
    input_series:
      - {series: 'floeberg_virtual_ip_holders{job="floeberg",instance="n1"}', values: '1x10 0x20'}
    alert_rule_test:
      - {alertname: FloebergVirtualIPLost, eval_time: 10m}
      - alertname: FloebergVirtualIPLost
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: critical, job: floeberg}
            exp_annotations:
              summary: "No machine of floeberg holds the virtual IP: clients can't connect."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#a-proxy-fails
  - interval: 1m
    input_series:
      - {series: 'floeberg_virtual_ip_holders{job="floeberg",instance="n1"}', values: '1x10 2x20'}
    alert_rule_test:
      - {alertname: FloebergVirtualIPShared, eval_time: 10m}
      - alertname: FloebergVirtualIPShared
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg}
            exp_annotations:
              summary: "Several machines of floeberg hold the virtual IP."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#a-proxy-fails
  - interval: 1m
    input_series:
      - {series: 'floeberg_cluster_failure_tolerance{job="floeberg",instance="n1"}', values: '1x10 0x20'}
      - {series: 'floeberg_cluster_members{job="floeberg",instance="n1",health="healthy"}', values: '3x10 2x20'}
      - {series: 'floeberg_cluster_members{job="floeberg",instance="n1",health="unreachable"}', values: '0x10 1x20'}
    alert_rule_test:
      - {alertname: FloebergRedundancyLost, eval_time: 10m}
      - alertname: FloebergRedundancyLost
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg}
            exp_annotations:
              summary: "floeberg stops all writes if one more node fails."
              runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#one-node-is-down
  - interval: 1m
    input_series:
      - {series: 'up{job="floeberg",instance="n1"}', values: '1x20'}
      - {series: 'up{job="floeberg",instance="n3"}', values: '1x10 0x10'}
    alert_rule_test:
      - {alertname: FloebergNodeDown, eval_time: 10m}
      - alertname: FloebergNodeDown
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg, instance: n3}
            exp_annotations:
              summary: "n3 is down, or Prometheus can't reach it."
              runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#one-node-is-down
  - interval: 1m
    input_series:
      - {series: 'floeberg_raft_commit_index{job="floeberg",instance="n1"}', values: '0+100x30'}
      - {series: 'floeberg_raft_applied_index{job="floeberg",instance="n1"}', values: '0+100x30'}
      - {series: 'floeberg_raft_applied_index{job="floeberg",instance="n2"}', values: '0+100x10 1000x20'}
    alert_rule_test:
      - {alertname: FloebergNodeBehind, eval_time: 10m}
      - alertname: FloebergNodeBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg, instance: n2}
            exp_annotations:
              summary: "n2 is more than a minute behind the leader and gets no requests."
              runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#a-disk-is-slow-or-full
  - interval: 1m
    input_series:
      - {series: 'floeberg_raft_apply_duration_seconds_bucket{job="floeberg",instance="n1",le="0.25"}', values: '0+100x10 1000x20'}
      - {series: 'floeberg_raft_apply_duration_seconds_bucket{job="floeberg",instance="n1",le="1"}', values: '0+100x30'}
      - {series: 'floeberg_raft_apply_duration_seconds_bucket{job="floeberg",instance="n1",le="+Inf"}', values: '0+100x30'}
    alert_rule_test:
      - {alertname: FloebergCommitsSlow, eval_time: 10m}
      - alertname: FloebergCommitsSlow
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg, instance: n1}
            exp_annotations:
              summary: "n1 is the leader, and 1 % of its writes take longer than 992.5ms."
              runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#a-disk-is-slow-or-full
  - interval: 1m
    input_series:
      - {series: 'floeberg_commit_conflicts_total{job="floeberg",instance="n1"}', values: '0x10 0+120x40'}
      - {series: 'floeberg_raft_transactions_total{job="floeberg",instance="n1"}', values: '0+150x50'}
    alert_rule_test:
      - {alertname: FloebergCommitConflicts, eval_time: 10m}
      - alertname: FloebergCommitConflicts
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg}
            exp_annotations:
              summary: "More than half of the changes in floeberg conflict with others: retries slow the clients down."
              runbook_url: file:///usr/share/doc/floeberg/docs/clients.md#many-writers-of-one-table
  - interval: 1m
    input_series:
      - {series: 'floeberg_snapshot_age_seconds{job="floeberg",instance="n1"}', values: '3600x10 9000x20'}
    alert_rule_test:
      - {alertname: FloebergSnapshotOld, eval_time: 10m}
      - alertname: FloebergSnapshotOld
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg}
            exp_annotations:
              summary: "The newest backup of floeberg is 2h 30m 0s old."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#backups-fail
  - interval: 1m
    input_series:
      - {series: 'floeberg_snapshot_upload_failures_total{job="floeberg",instance="n1"}', values: '0x10 5x20'}
    alert_rule_test:
      - {alertname: FloebergSnapshotsFail, eval_time: 10m}
      - alertname: FloebergSnapshotsFail
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg}
            exp_annotations:
              summary: "floeberg can't write to its backup store."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#backups-fail
  - interval: 1m
    input_series:
      - {series: 'floeberg_cluster_reverted{job="floeberg",instance="n1"}', values: '0x10 1x10 0x10'}
      - {series: 'floeberg_cluster_reverted{job="floeberg",instance="n2"}', values: '0x10 1x10 0x10'}
    alert_rule_test:
      - {alertname: FloebergReverted, eval_time: 10m}
      - alertname: FloebergReverted
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, job: floeberg}
            exp_annotations:
              summary: "floeberg was reverted to an earlier state: its backup store has changes that it lacks."
              runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#all-machines-were-reverted
      - {alertname: FloebergReverted, eval_time: 24m}
  - interval: 1m
    input_series:
      - {series: 'floeberg_cluster_superseded{job="floeberg",instance="n1"}', values: '0x10 1x4 0x15'}
      - {series: 'floeberg_cluster_predecessor_hosts{job="floeberg",instance="n1"}', values: '0x20 3x10'}
    alert_rule_test:
      - {alertname: FloebergTwoClusters, eval_time: 10m}
      - alertname: FloebergTwoClusters
        eval_time: 12m
        exp_alerts: &two-clusters
          - exp_labels: {severity: critical, job: floeberg}
            exp_annotations:
              summary: "Split brain: in floeberg, nodes from before and after a recovery are running: the old ones refuse changes."
              runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#two-clusters-after-a-recovery
      - {alertname: FloebergTwoClusters, eval_time: 18m}
      - {alertname: FloebergTwoClusters, eval_time: 22m, exp_alerts: *two-clusters}
  - interval: 1m
    input_series:
      - {series: 'floeberg_log_archive_gap{job="floeberg",instance="n1"}', values: '0x10 1x20'}
    alert_rule_test:
      - {alertname: FloebergLogNotArchived, eval_time: 10m}
      - alertname: FloebergLogNotArchived
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg, instance: n1}
            exp_annotations:
              summary: "n1 is the leader and does not archive its log: the latest changes are in no backup."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#backups-fail
  - interval: 1m
    input_series:
      - {series: 'floeberg_log_archive_index{job="floeberg",instance="n1"}', values: '0+100x10 1000x30'}
      - {series: 'floeberg_raft_commit_index{job="floeberg",instance="n1"}', values: '0+100x40'}
    alert_rule_test:
      - {alertname: FloebergLogNotArchived, eval_time: 10m}
      - alertname: FloebergLogNotArchived
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg, instance: n1}
            exp_annotations:
              summary: "n1 is the leader and does not archive its log: the latest changes are in no backup."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#backups-fail
  - interval: 1m
    input_series:
      - {series: 'floeberg_data_dir_free_bytes{job="floeberg",instance="n2"}', values: '5000000000x10 3000000000x20'}
      - {series: 'floeberg_pebble_disk_bytes{job="floeberg",instance="n2"}', values: '2000000000x30'}
    alert_rule_test:
      - {alertname: FloebergDiskAlmostFull, eval_time: 10m}
      - alertname: FloebergDiskAlmostFull
        eval_time: 22m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg, instance: n2}
            exp_annotations:
              summary: "n2 has only 2.794GiB left for its data directory."
              runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#a-disk-is-slow-or-full
  - interval: 1m
    input_series:
      - {series: 'floeberg_disk_hang_seconds{job="floeberg",instance="n2"}', values: '0x3 4 0x4 30+60x10'}
    alert_rule_test:
      - {alertname: FloebergDiskHangs, eval_time: 4m}
      - alertname: FloebergDiskHangs
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: floeberg, instance: n2}
            exp_annotations:
              summary: "The disk of n2 hangs: an access has taken 1m 30s."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#a-disk-hangs
  - interval: 1m
    input_series:
      - {series: 'floeberg_certificate_expiry_seconds{job="floeberg",instance="n2",use="http"}', values: '2678400x10 864000x20'}
    alert_rule_test:
      - {alertname: FloebergCertificateExpires, eval_time: 10m}
      - alertname: FloebergCertificateExpires
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg, instance: n2, use: http}
            exp_annotations:
              summary: "The certificate http of n2 has less than 30 days left."
              runbook_url: file:///usr/share/doc/floeberg/docs/security.md#renew-certificates
  - interval: 1m
    input_series:
      - {series: 'floeberg_keys_expiring{job="floeberg",instance="n2"}', values: '0x10 1x20'}
    alert_rule_test:
      - {alertname: FloebergKeyExpires, eval_time: 10m}
      - alertname: FloebergKeyExpires
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg}
            exp_annotations:
              summary: "API keys of floeberg expire soon; floeberg cluster status names them."
              runbook_url: file:///usr/share/doc/floeberg/docs/authentication.md#keys-that-expire
  - interval: 1m
    input_series:
      - {series: 'floeberg_audit_sink_up{job="floeberg",instance="n2",sink="file"}', values: '1x10 0x10'}
    alert_rule_test:
      - {alertname: FloebergAuditLogFails, eval_time: 10m}
      - alertname: FloebergAuditLogFails
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: critical, job: floeberg, instance: n2, sink: file}
            exp_annotations:
              summary: "n2 can't write its audit log to file."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#the-audit-log-fails
  - interval: 1m
    input_series:
      - {series: 'floeberg_time_ahead_seconds{job="floeberg",instance="n2"}', values: '-7200x10 7200x10'}
    alert_rule_test:
      - {alertname: FloebergTimeAhead, eval_time: 10m}
      - alertname: FloebergTimeAhead
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: critical, job: floeberg}
            exp_annotations:
              summary: "The cluster's time is 2h 0m 0s ahead of the clocks."
              runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#a-clock-is-wrong
  - interval: 1m
    input_series:
      - {series: 'floeberg_clock_difference_seconds{job="floeberg",instance="n2"}', values: '0x10 -2x10'}
    alert_rule_test:
      - {alertname: FloebergClockWrong, eval_time: 10m}
      - alertname: FloebergClockWrong
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg, instance: n2}
            exp_annotations:
              summary: "The clock of n2 differs from the others' by 2s."
              runbook_url: file:///usr/share/doc/floeberg/docs/operations.md#a-clock-is-wrong
  - interval: 1m
    input_series:
      - {series: 'floeberg_state_divergence{job="floeberg",instance="n1"}', values: '0x10 1x10'}
    alert_rule_test:
      - {alertname: FloebergStatesDiffer, eval_time: 10m}
      - alertname: FloebergStatesDiffer
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: floeberg, instance: n1}
            exp_annotations:
              summary: "n1 found members whose data differs: 1."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#verify
  - interval: 1m
    input_series:
      - {series: 'floeberg_secret_data_keys_closed{job="floeberg",instance="n2"}', values: '0x10 2x20'}
    alert_rule_test:
      - {alertname: FloebergSecretsLocked, eval_time: 10m}
      - alertname: FloebergSecretsLocked
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: critical, job: floeberg, instance: n2}
            exp_annotations:
              summary: "n2 can't decrypt the secrets of warehouses: requests for these fail."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#the-secret-key-is-missing
  - interval: 1m
    input_series:
      - {series: 'floeberg_request_duration_seconds_count{job="floeberg",instance="n1",route="/v1/config",status="200"}', values: '0+1000x120'}
      - {series: 'floeberg_request_duration_seconds_count{job="floeberg",instance="n1",route="/v1/config",status="500"}', values: '0x60 0+50x60'}
      - {series: 'floeberg_request_duration_seconds_count{job="floeberg",instance="n1",route="/ready",status="503"}', values: '0+1000x120'}
    alert_rule_test:
      - {alertname: FloebergRequestsFail, eval_time: 60m}
      - alertname: FloebergRequestsFail
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: critical, job: floeberg}
            exp_annotations:
              summary: "4.762% of the requests to floeberg fail."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#requests-fail
          - exp_labels: {severity: warning, job: floeberg}
            exp_annotations:
              summary: "4.762% of the requests to floeberg fail."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#requests-fail
  # A cluster of one node has no redundancy to lose.
  - interval: 1m
    input_series:
      - {series: 'floeberg_cluster_failure_tolerance{job="floeberg",instance="n1"}', values: '0x20'}
      - {series: 'floeberg_cluster_members{job="floeberg",instance="n1",health="healthy"}', values: '1x20'}
    alert_rule_test:
      - {alertname: FloebergRedundancyLost, eval_time: 20m}
  # The history of a young cluster is short too, and a small cut needs no operator.
  - interval: 1m
    input_series:
      - {series: 'floeberg_history_reach_seconds{job="floeberg",instance="n1"}', values: '72000x29 500000x29 72000x29'}
      - {series: 'floeberg_history_cut_by_size{job="floeberg",instance="n1"}', values: '0x29 1x59'}
      - {series: 'floeberg_history_max_age_seconds{job="floeberg",instance="n1"}', values: '604800x89'}
    alert_rule_test:
      - {alertname: FloebergHistoryShort, eval_time: 29m}
      - {alertname: FloebergHistoryShort, eval_time: 59m}
      - alertname: FloebergHistoryShort
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg}
            exp_annotations:
              summary: "The size limit has cut the history of floeberg to 20h 0m 0s: older changes can't be undone."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#history-is-too-short
  # A backlog that falls is being worked off.
  - interval: 1m
    input_series:
      - {series: 'floeberg_maintenance_backlog_tables{job="floeberg",instance="n1"}', values: '1000-1x300 700+1x300'}
    alert_rule_test:
      - {alertname: FloebergMaintenanceBacklog, eval_time: 300m}
      - alertname: FloebergMaintenanceBacklog
        eval_time: 600m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg}
            exp_annotations:
              summary: "999 tables of floeberg wait for maintenance, and their number does not fall."
              runbook_url: file:///usr/share/doc/floeberg/docs/maintenance.md#the-backlog-grows
  # These four alerts end with the first scrape after the repair.
  - interval: 1m
    input_series:
      - {series: 'floeberg_warehouse_stores_failing{job="floeberg",instance="n1"}', values: '0x4 2x19 0x4'}
      - {series: 'floeberg_warehouse_stores_failing{job="floeberg",instance="n2"}', values: '0x29'}
    alert_rule_test:
      - {alertname: FloebergStoreFails, eval_time: 5m}
      - alertname: FloebergStoreFails
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, job: floeberg, instance: n1}
            exp_annotations:
              summary: "n1 can't use the object store of a warehouse: commits fail."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#the-object-store-fails
      - {alertname: FloebergStoreFails, eval_time: 25m}
  - interval: 1m
    input_series:
      - {series: 'floeberg_identity_providers_unreachable{job="floeberg",instance="n1"}', values: '0x4 2x19 0x4'}
      - {series: 'floeberg_identity_providers_unreachable{job="floeberg",instance="n2"}', values: '0x29'}
    alert_rule_test:
      - {alertname: FloebergIdentityProviderDown, eval_time: 5m}
      - alertname: FloebergIdentityProviderDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg, instance: n1}
            exp_annotations:
              summary: "n1 can't reach an identity provider: logins may fail."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#an-identity-provider-is-down
      - {alertname: FloebergIdentityProviderDown, eval_time: 25m}
  - interval: 1m
    input_series:
      - {series: 'floeberg_damaged_tables{job="floeberg",instance="n1"}', values: '0x4 2x19 0x4'}
      - {series: 'floeberg_damaged_tables{job="floeberg",instance="n2"}', values: '0x4 2x19 0x4'}
    alert_rule_test:
      - {alertname: FloebergTablesDamaged, eval_time: 4m}
      - alertname: FloebergTablesDamaged
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: floeberg}
            exp_annotations:
              summary: "Tables of floeberg have lost files: 2. Queries on them fail."
              runbook_url: file:///usr/share/doc/floeberg/docs/second-site.md#repair-a-damaged-table
      - {alertname: FloebergTablesDamaged, eval_time: 25m}
  - interval: 1m
    input_series:
      - {series: 'floeberg_maintenance_stuck_tables{job="floeberg",instance="n1"}', values: '0x4 2x19 0x4'}
      - {series: 'floeberg_maintenance_stuck_tables{job="floeberg",instance="n2"}', values: '0x4 2x19 0x4'}
    alert_rule_test:
      - {alertname: FloebergMaintenanceStuck, eval_time: 19m}
      - alertname: FloebergMaintenanceStuck
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg}
            exp_annotations:
              summary: "Tables of floeberg whose maintenance keeps failing or is stopped by a safety check: 2."
              runbook_url: file:///usr/share/doc/floeberg/docs/troubleshooting.md#maintenance-is-stuck
      - {alertname: FloebergMaintenanceStuck, eval_time: 25m}
  - interval: 1m
    input_series:
      - {series: 'floeberg_erasure_overdue_tables{job="floeberg",instance="n1"}', values: '0x4 2x19 0x4'}
    alert_rule_test:
      - {alertname: FloebergErasureOverdue, eval_time: 4m}
      - alertname: FloebergErasureOverdue
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg}
            exp_annotations:
              summary: "Tables of floeberg that may store deleted data beyond their deadline: 2."
              runbook_url: file:///usr/share/doc/floeberg/docs/maintenance.md#blockers
      - {alertname: FloebergErasureOverdue, eval_time: 25m}
  - interval: 1m
    input_series:
      - {series: 'floeberg_health_problems{job="floeberg",instance="n1",code="changes-lost",severity="critical"}', values: '0x4 1x30'}
    alert_rule_test:
      - {alertname: FloebergCriticalProblem, eval_time: 6m}
      - alertname: FloebergCriticalProblem
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical, job: floeberg, code: changes-lost}
            exp_annotations:
              summary: "floeberg has the problem changes-lost: floeberg cluster status shows the details and the fix."
              runbook_url: file:///usr/share/doc/floeberg/docs/problems.md#codes
  - interval: 1m
    input_series:
      - {series: 'floeberg_health_problems{job="floeberg",instance="n1",code="no-backups",severity="warning"}', values: '0x4 1x30'}
    alert_rule_test:
      - {alertname: FloebergProblem, eval_time: 19m}
      - alertname: FloebergProblem
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: warning, job: floeberg, code: no-backups}
            exp_annotations:
              summary: "floeberg has the problem no-backups: floeberg cluster status shows the details and the fix."
              runbook_url: file:///usr/share/doc/floeberg/docs/problems.md#codes
