# Run with: promtool test rules alerts-test.yaml
#
# Each case has one faulty member, for which the alert fires at the second time and not at the first. The other
# series must not fire: a healthy member (instance 2), another cluster (namespace b), or another program (job other).
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="a", instance="1"}', values: '1 0x180'}
      - {series: 'up{job="a", namespace="b", instance="1"}', values: '1x180'}
      - {series: 'up{job="a", namespace="b", instance="2"}', values: '0x180'}
      - {series: 'up{job="other", instance="1"}', values: '0x180'}
      - {series: 'tidemark_build_info{job="a", instance="1"}', values: '1 stale'}
      - {series: 'tidemark_build_info{job="a", namespace="b", instance="1"}', values: '1x180'}
    alert_rule_test:
      - {alertname: TidemarkClusterDown, eval_time: 2m, exp_alerts: []}
      - alertname: TidemarkClusterDown
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, job: a}
            exp_annotations:
              summary: No member of a can be scraped.
              runbook: docs/operations/monitoring.md#tidemarkclusterdown

  - interval: 1m
    input_series:
      - {series: 'up{job="a", instance="1"}', values: '0x30'}
      - {series: 'up{job="a", instance="2"}', values: '1x30'}
      - {series: 'up{job="a", namespace="b", instance="1"}', values: '0x30'}
      - {series: 'tidemark_build_info{job="a", instance="2"}', values: '1x30'}
    alert_rule_test:
      - {alertname: TidemarkMemberDown, eval_time: 4m, exp_alerts: []}
      - alertname: TidemarkMemberDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1'}
            exp_annotations:
              summary: Member 1 cannot be scraped.
              runbook: docs/operations/monitoring.md#tidemarkmemberdown

  - interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{job="a", instance="1"}', values: '1 0x30'}
      - {series: 'etcd_server_has_leader{job="a", instance="2"}', values: '1 0 1x30'}
      - {series: 'etcd_server_has_leader{job="other", instance="1"}', values: '1 0x30'}
      - {series: 'tidemark_build_info{job="a", instance="1"}', values: '1x30'}
      - {series: 'tidemark_build_info{job="a", instance="2"}', values: '1x30'}
    alert_rule_test:
      - {alertname: TidemarkNoLeader, eval_time: 1m, exp_alerts: []}
      - alertname: TidemarkNoLeader
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: a, instance: '1'}
            exp_annotations:
              summary: Member 1 has no leader.
              runbook: docs/operations/monitoring.md#tidemarknoleader

  - interval: 1m
    input_series:
      - {series: 'etcd_network_active_peers{job="a", instance="1", Remote="down"}', values: '0x30'}
      - {series: 'etcd_network_known_peers{job="a", instance="1", Remote="down"}', values: '1x30'}
      - {series: 'etcd_network_active_peers{job="a", instance="1", Remote="up"}', values: '1x30'}
      - {series: 'etcd_network_known_peers{job="a", instance="1", Remote="up"}', values: '1x30'}
      - {series: 'etcd_network_active_peers{job="a", instance="1", Remote="removed"}', values: '0x30'}
      - {series: 'etcd_network_known_peers{job="a", instance="1", Remote="removed"}', values: '0x30'}
      - {series: 'tidemark_build_info{job="a", instance="1"}', values: '1x30'}
    alert_rule_test:
      - {alertname: TidemarkPeerUnreachable, eval_time: 4m, exp_alerts: []}
      - alertname: TidemarkPeerUnreachable
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, Remote: down}
            exp_annotations:
              summary: Member down of a is unreachable from a peer.
              runbook: docs/operations/monitoring.md#tidemarkpeerunreachable

  - interval: 1m
    input_series:
      - {series: 'etcd_server_leader_changes_seen_total{job="a", instance="1"}', values: '1+1x30'}
      - {series: 'etcd_server_leader_changes_seen_total{job="a", namespace="b", instance="1"}', values: '1x9 2 3 4x20'}
      - {series: 'tidemark_build_info{job="a", instance="1"}', values: '1x30'}
      - {series: 'tidemark_build_info{job="a", namespace="b", instance="1"}', values: '1x30'}
    alert_rule_test:
      - {alertname: TidemarkFrequentElections, eval_time: 4m, exp_alerts: []}
      - alertname: TidemarkFrequentElections
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: a}
            exp_annotations:
              summary: The leader of a changed more than 4 times in 15 minutes.
              runbook: docs/operations/monitoring.md#tidemarkfrequentelections

  - interval: 1m
    input_series:
      - {series: 'tidemark_leader_commit_index{job="a", instance="2"}', values: '1000+100x30'}
      - {series: 'tidemark_applied_index{job="a", instance="1"}', values: '1000+10x30'}
      - {series: 'tidemark_applied_index{job="a", instance="2"}', values: '950+100x30'}
      - {series: 'tidemark_leader_commit_index{job="a", namespace="b", instance="1"}', values: '7x30'}
      - {series: 'tidemark_applied_index{job="a", namespace="b", instance="1"}', values: '7x30'}
    alert_rule_test:
      - {alertname: TidemarkMemberLagging, eval_time: 6m, exp_alerts: []}
      - alertname: TidemarkMemberLagging
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1'}
            exp_annotations:
              summary: Member 1 is more than a minute behind the leader.
              runbook: docs/operations/monitoring.md#tidemarkmemberlagging

  # The first replica is down. The second is far away, and always a second behind.
  - interval: 1m
    input_series:
      - {series: 'tidemark_commit_index{job="a", instance="1"}', values: '0+6000x10'}
      - {series: 'tidemark_read_replica_lag_entries{job="a", instance="1", member_id="f1"}', values: '0+6000x10'}
      - {series: 'tidemark_read_replica_lag_entries{job="a", instance="1", member_id="f2"}', values: '100x10'}
    alert_rule_test:
      - {alertname: TidemarkReadReplicaLagging, eval_time: 6m, exp_alerts: []}
      - alertname: TidemarkReadReplicaLagging
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1', member_id: f1}
            exp_annotations:
              summary: Read replica f1 of a is more than a minute behind the leader.
              runbook: docs/operations/monitoring.md#tidemarkreadreplicalagging

  - interval: 1m
    input_series:
      - {series: 'grpc_server_handled_total{job="a", instance="1", grpc_type="unary", grpc_code="OK"}', values: '0+90x30'}
      - {series: 'grpc_server_handled_total{job="a", instance="1", grpc_type="unary", grpc_code="Unavailable"}', values: '0+10x30'}
      - {series: 'grpc_server_handled_total{job="a", instance="2", grpc_type="unary", grpc_code="NotFound"}', values: '0+99x30'}
      - {series: 'grpc_server_handled_total{job="a", instance="2", grpc_type="unary", grpc_code="Unavailable"}', values: '0+1x30'}
      - {series: 'grpc_server_handled_total{job="other", instance="1", grpc_type="unary", grpc_code="Unavailable"}', values: '0+10x30'}
      - {series: 'tidemark_build_info{job="a", instance="1"}', values: '1x30'}
      - {series: 'tidemark_build_info{job="a", instance="2"}', values: '1x30'}
    alert_rule_test:
      - {alertname: TidemarkRequestsFailing, eval_time: 10m, exp_alerts: []}
      - alertname: TidemarkRequestsFailing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, job: a, instance: '1'}
            exp_annotations:
              summary: More than 5% of the requests to member 1 fail.
              runbook: docs/operations/monitoring.md#tidemarkrequestsfailing

  - interval: 1m
    input_series:
      - {series: 'tidemark_write_commit_seconds_bucket{job="a", instance="1", le="1"}', values: '0+90x30'}
      - {series: 'tidemark_write_commit_seconds_bucket{job="a", instance="1", le="4"}', values: '0+100x30'}
      - {series: 'tidemark_write_commit_seconds_bucket{job="a", instance="1", le="+Inf"}', values: '0+100x30'}
      - {series: 'tidemark_write_commit_seconds_bucket{job="a", instance="2", le="1"}', values: '0+100x30'}
      - {series: 'tidemark_write_commit_seconds_bucket{job="a", instance="2", le="4"}', values: '0+100x30'}
      - {series: 'tidemark_write_commit_seconds_bucket{job="a", instance="2", le="+Inf"}', values: '0+100x30'}
    alert_rule_test:
      - {alertname: TidemarkSlowWrites, eval_time: 10m, exp_alerts: []}
      - alertname: TidemarkSlowWrites
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1'}
            exp_annotations:
              summary: More than 1% of the entries from member 1 take over 1 s to commit.
              runbook: docs/operations/monitoring.md#tidemarkslowwrites

  - interval: 1m
    input_series:
      - {series: 'tidemark_write_throttle_delayed_total{job="a", instance="1"}', values: '0+5x30'}
      - {series: 'tidemark_write_throttle_delayed_total{job="a", instance="2"}', values: '0 5x30'}
    alert_rule_test:
      - {alertname: TidemarkWritesThrottled, eval_time: 10m, exp_alerts: []}
      - alertname: TidemarkWritesThrottled
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1'}
            exp_annotations:
              summary: Member 1 throttles writes because RocksDB compactions are behind.
              runbook: docs/operations/monitoring.md#tidemarkwritesthrottled

  - interval: 1m
    input_series:
      - {series: 'tidemark_watch_unsynced_watchers{job="a", instance="1"}', values: '1x5 0x30'}
      - {series: 'tidemark_watch_victims{job="a", instance="1"}', values: '0x5 1x30'}
      - {series: 'tidemark_watch_unsynced_watchers{job="a", instance="2"}', values: '9x5 0x30'}
      - {series: 'tidemark_watch_victims{job="a", instance="2"}', values: '0x30'}
    alert_rule_test:
      - {alertname: TidemarkWatchersLagging, eval_time: 14m, exp_alerts: []}
      - alertname: TidemarkWatchersLagging
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1'}
            exp_annotations:
              summary: Member 1 has had unsynced or blocked watchers for 15 minutes.
              runbook: docs/operations/monitoring.md#tidemarkwatcherslagging

  - interval: 1m
    input_series:
      - {series: 'tidemark_pool_used_bytes{job="a", instance="1", kind="heap"}', values: '90x30'}
      - {series: 'tidemark_pool_capacity_bytes{job="a", instance="1", kind="heap"}', values: '100x30'}
      - {series: 'tidemark_pool_used_bytes{job="a", instance="1", kind="buffers"}', values: '19x5 2x25'}
      - {series: 'tidemark_pool_capacity_bytes{job="a", instance="1", kind="buffers"}', values: '20x30'}
    alert_rule_test:
      - {alertname: TidemarkPoolAlmostFull, eval_time: 9m, exp_alerts: []}
      - alertname: TidemarkPoolAlmostFull
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1', kind: heap}
            exp_annotations:
              summary: Clients of member 1 hold 90% of its pool (heap).
              runbook: docs/operations/monitoring.md#tidemarkpoolalmostfull

  - interval: 1m
    input_series:
      - {series: 'tidemark_rejections_total{job="a", instance="1", limit="client_memory"}', values: '0x4 1x40'}
      - {series: 'tidemark_rejections_total{job="a", instance="2", limit="client_memory"}', values: '_x20 1x25'}
    alert_rule_test:
      - {alertname: TidemarkRequestsRejected, eval_time: 4m, exp_alerts: []}
      - alertname: TidemarkRequestsRejected
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1', limit: client_memory}
            exp_annotations:
              summary: Member 1 has rejected requests at the limit client_memory.
              runbook: docs/operations/monitoring.md#tidemarkrequestsrejected
      - alertname: TidemarkRequestsRejected
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '2', limit: client_memory}
            exp_annotations:
              summary: Member 2 has rejected requests at the limit client_memory.
              runbook: docs/operations/monitoring.md#tidemarkrequestsrejected
      - {alertname: TidemarkRequestsRejected, eval_time: 35m, exp_alerts: []}

  - interval: 1m
    input_series:
      - {series: 'tidemark_connections_rejected_total{job="a", instance="1", listener="client"}', values: '0x13 1x16'}
      - {series: 'tidemark_connections_rejected_total{job="a", instance="1", listener="peer"}', values: '0 5x30'}
    alert_rule_test:
      - {alertname: TidemarkConnectionsRejected, eval_time: 0m, exp_alerts: []}
      - alertname: TidemarkConnectionsRejected
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1', listener: client}
            exp_annotations:
              summary: Member 1 rejects client connections.
              runbook: docs/operations/monitoring.md#tidemarkconnectionsrejected

  - interval: 1m
    input_series:
      - {series: 'etcd_debugging_server_alarms{job="a", instance="1", server_id="f1", alarm_type="NOSPACE"}', values: '0 1'}
      - {series: 'etcd_debugging_server_alarms{job="a", instance="2", server_id="f1", alarm_type="NOSPACE"}', values: '_ 1'}
      - {series: 'etcd_debugging_server_alarms{job="a", instance="1", server_id="f1", alarm_type="CORRUPT"}', values: '0 0'}
      - {series: 'etcd_debugging_server_alarms{job="other", instance="1", server_id="f1", alarm_type="CORRUPT"}', values: '1 1'}
      - {series: 'tidemark_build_info{job="a", instance="1"}', values: '1x30'}
      - {series: 'tidemark_build_info{job="a", instance="2"}', values: '1x30'}
    alert_rule_test:
      - {alertname: TidemarkAlarmActive, eval_time: 0m, exp_alerts: []}
      - alertname: TidemarkAlarmActive
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: a, server_id: f1, alarm_type: NOSPACE}
            exp_annotations:
              summary: Member f1 of a has a NOSPACE alarm.
              runbook: docs/operations/monitoring.md#tidemarkalarmactive

  - interval: 1m
    input_series:
      - {series: 'etcd_server_quota_backend_bytes{job="a", instance="1"}', values: '100x30'}
      - {series: 'etcd_server_quota_backend_bytes{job="a", instance="2"}', values: '100x30'}
      - {series: 'etcd_server_quota_backend_bytes{job="other", instance="1"}', values: '100x30'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="a", instance="1"}', values: '81x30'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="a", instance="2"}', values: '80x30'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="other", instance="1"}', values: '81x30'}
      - {series: 'tidemark_build_info{job="a", instance="1"}', values: '1x30'}
      - {series: 'tidemark_build_info{job="a", instance="2"}', values: '1x30'}
    alert_rule_test:
      - alertname: TidemarkQuotaAlmostFull
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1'}
            exp_annotations:
              summary: The database of member 1 is above 80% of its quota, or will be full within minutes.
              runbook: docs/operations/monitoring.md#tidemarkquotaalmostfull

  # The first member fills up in ten minutes. The second is compacted every five, and the third has a peak.
  - interval: 1m
    input_series:
      - {series: 'etcd_server_quota_backend_bytes{job="a", instance="1"}', values: '100x10'}
      - {series: 'etcd_server_quota_backend_bytes{job="a", instance="2"}', values: '100x10'}
      - {series: 'etcd_server_quota_backend_bytes{job="a", instance="3"}', values: '100x10'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="a", instance="1"}', values: '0+10x10'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="a", instance="2"}', values: '0+12x4 0+12x4'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{job="a", instance="3"}', values: '78+1x10'}
      - {series: 'tidemark_build_info{job="a", instance="1"}', values: '1x10'}
      - {series: 'tidemark_build_info{job="a", instance="2"}', values: '1x10'}
      - {series: 'tidemark_build_info{job="a", instance="3"}', values: '1x10'}
    alert_rule_test:
      - {alertname: TidemarkQuotaAlmostFull, eval_time: 4m, exp_alerts: []}
      - alertname: TidemarkQuotaAlmostFull
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1'}
            exp_annotations:
              summary: The database of member 1 is above 80% of its quota, or will be full within minutes.
              runbook: docs/operations/monitoring.md#tidemarkquotaalmostfull

  - interval: 1m
    input_series:
      - {series: 'tidemark_prefix_quota_bytes{job="a", instance="1", prefix="/bytes/"}', values: '100x5'}
      - {series: 'tidemark_prefix_used_bytes{job="a", instance="1", prefix="/bytes/"}', values: '81x5'}
      - {series: 'tidemark_prefix_quota_bytes{job="a", instance="1", prefix="/keys/"}', values: '100x5'}
      - {series: 'tidemark_prefix_used_bytes{job="a", instance="1", prefix="/keys/"}', values: '10x5'}
      - {series: 'tidemark_prefix_quota_keys{job="a", instance="1", prefix="/keys/"}', values: '10x5'}
      - {series: 'tidemark_prefix_keys{job="a", instance="1", prefix="/keys/"}', values: '9x5'}
      - {series: 'tidemark_prefix_quota_bytes{job="a", instance="1", prefix="/fine/"}', values: '100x5'}
      - {series: 'tidemark_prefix_used_bytes{job="a", instance="1", prefix="/fine/"}', values: '80x5'}
      - {series: 'tidemark_prefix_keys{job="a", instance="1", prefix="/fine/"}', values: '1000x5'}
    alert_rule_test:
      - {alertname: TidemarkPrefixQuotaAlmostFull, eval_time: 0m, exp_alerts: []}
      - alertname: TidemarkPrefixQuotaAlmostFull
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, prefix: /bytes/}
            exp_annotations:
              summary: The prefix /bytes/ of a is above 80% of its quota.
              runbook: docs/operations/monitoring.md#tidemarkprefixquotaalmostfull
          - exp_labels: {severity: warning, job: a, prefix: /keys/}
            exp_annotations:
              summary: The prefix /keys/ of a is above 80% of its quota.
              runbook: docs/operations/monitoring.md#tidemarkprefixquotaalmostfull

  - interval: 1m
    input_series:
      - {series: 'tidemark_disk_available_bytes{job="a", instance="1", directory="data"}', values: '200000000x30'}
      - {series: 'tidemark_disk_available_bytes{job="a", namespace="b", instance="1", directory="data"}', values: '200000000x30'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="a", instance="1"}', values: '1000000000x30'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="a", namespace="b", instance="1"}', values: '1000x30'}
    alert_rule_test:
      - {alertname: TidemarkDiskAlmostFull, eval_time: 4m, exp_alerts: []}
      - alertname: TidemarkDiskAlmostFull
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: a, instance: '1', directory: data}
            exp_annotations:
              summary: The data directory of member 1 is almost out of space.
              runbook: docs/operations/monitoring.md#tidemarkdiskalmostfull

  - interval: 1m
    input_series:
      - {series: 'tidemark_disk_available_bytes{job="a", instance="1", directory="data"}', values: '2000-10x90'}
      - {series: 'tidemark_disk_available_bytes{job="a", instance="1", directory="wal"}', values: '2000-1x90'}
    alert_rule_test:
      - {alertname: TidemarkDiskFillingUp, eval_time: 89m, exp_alerts: []}
      - alertname: TidemarkDiskFillingUp
        eval_time: 90m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1', directory: data}
            exp_annotations:
              summary: The data directory of member 1 will be full within 4 hours.
              runbook: docs/operations/monitoring.md#tidemarkdiskfillingup

  - interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="a", instance="1", le="0.5"}', values: '0+90x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="a", instance="1", le="4"}', values: '0+100x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="a", instance="1", le="+Inf"}', values: '0+100x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="a", instance="2", le="0.5"}', values: '0+100x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="a", instance="2", le="4"}', values: '0+100x30'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="a", instance="2", le="+Inf"}', values: '0+100x30'}
      - {series: 'tidemark_build_info{job="a", instance="1"}', values: '1x30'}
      - {series: 'tidemark_build_info{job="a", instance="2"}', values: '1x30'}
    alert_rule_test:
      - {alertname: TidemarkSlowFsync, eval_time: 10m, exp_alerts: []}
      - alertname: TidemarkSlowFsync
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1'}
            exp_annotations:
              summary: More than 1% of the fsyncs of member 1 take over 0.5 s.
              runbook: docs/operations/monitoring.md#tidemarkslowfsync

  - interval: 1m
    input_series:
      - {series: 'jvm_gc_collection_seconds_sum{job="a", instance="1"}', values: '0+30x30'}
      - {series: 'jvm_gc_collection_seconds_sum{job="a", instance="2"}', values: '0+3x30'}
      - {series: 'jvm_gc_collection_seconds_sum{job="other", instance="1"}', values: '0+30x30'}
      - {series: 'tidemark_build_info{job="a", instance="1"}', values: '1x30'}
      - {series: 'tidemark_build_info{job="a", instance="2"}', values: '1x30'}
    alert_rule_test:
      - {alertname: TidemarkHighGcTime, eval_time: 10m, exp_alerts: []}
      - alertname: TidemarkHighGcTime
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1'}
            exp_annotations:
              summary: Member 1 spends more than 20% of its time in GC pauses.
              runbook: docs/operations/monitoring.md#tidemarkhighgctime

  - interval: 1m
    input_series:
      # A certificate for a year, and one for a day.
      - {series: 'tidemark_tls_certificate_remaining_seconds{job="a", instance="1", file="year.crt"}', values: '2592060 2592000 2505600'}
      - {series: 'tidemark_tls_certificate_lifetime_seconds{job="a", instance="1", file="year.crt"}', values: '31536000x2'}
      - {series: 'tidemark_tls_certificate_remaining_seconds{job="a", instance="1", file="day.crt"}', values: '28800 8640 7200'}
      - {series: 'tidemark_tls_certificate_lifetime_seconds{job="a", instance="1", file="day.crt"}', values: '86400x2'}
    alert_rule_test:
      - {alertname: TidemarkCertificateExpiring, eval_time: 1m, exp_alerts: []}
      - alertname: TidemarkCertificateExpiring
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1', file: year.crt}
            exp_annotations:
              summary: A certificate in year.crt of member 1 expires in 29d 0h 0m 0s.
              runbook: docs/operations/monitoring.md#tidemarkcertificateexpiring
          - exp_labels: {severity: warning, job: a, instance: '1', file: day.crt}
            exp_annotations:
              summary: A certificate in day.crt of member 1 expires in 2h 0m 0s.
              runbook: docs/operations/monitoring.md#tidemarkcertificateexpiring

  - interval: 1m
    input_series:
      - {series: 'tidemark_tls_handshake_failures_total{job="a", instance="1", listener="peer"}', values: '0+1x30'}
      - {series: 'tidemark_tls_handshake_failures_total{job="a", instance="1", listener="client"}', values: '0 3x30'}
    alert_rule_test:
      - {alertname: TidemarkHandshakesFailing, eval_time: 15m, exp_alerts: []}
      - alertname: TidemarkHandshakesFailing
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1', listener: peer}
            exp_annotations:
              summary: TLS handshakes on the peer port of member 1 keep failing.
              runbook: docs/operations/monitoring.md#tidemarkhandshakesfailing

  - interval: 1m
    input_series:
      - {series: 'tidemark_backup_lag_seconds{job="a", instance="1"}', values: '2 90 150 210 0x30'}
      - {series: 'tidemark_backup_lag_seconds{job="a", instance="2"}', values: '0x3 270+60x30'}
      - {series: 'tidemark_backup_lag_seconds{job="a", namespace="b", instance="1"}', values: '2 90 2x30'}
      # A member without a backup becomes the leader in c, stays a follower in b, and is alone in d.
      - {series: 'tidemark_backup_enabled{job="a", namespace="c", instance="1"}', values: '0x30'}
      - {series: 'etcd_server_is_leader{job="a", namespace="c", instance="1"}', values: '0 1x30'}
      - {series: 'tidemark_backup_enabled{job="a", namespace="c", instance="2"}', values: '1x30'}
      - {series: 'tidemark_backup_enabled{job="a", namespace="b", instance="1"}', values: '1x30'}
      - {series: 'etcd_server_is_leader{job="a", namespace="b", instance="1"}', values: '1x30'}
      - {series: 'tidemark_backup_enabled{job="a", namespace="b", instance="2"}', values: '0x30'}
      - {series: 'etcd_server_is_leader{job="a", namespace="b", instance="2"}', values: '0x30'}
      - {series: 'tidemark_backup_enabled{job="a", namespace="d", instance="1"}', values: '0x30'}
      - {series: 'etcd_server_is_leader{job="a", namespace="d", instance="1"}', values: '1x30'}
    alert_rule_test:
      - {alertname: TidemarkBackupStale, eval_time: 5m, exp_alerts: []}
      - alertname: TidemarkBackupStale
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, job: a}
            exp_annotations:
              summary: The newest restorable point of a is more than a minute old.
              runbook: docs/operations/monitoring.md#tidemarkbackupstale
          - exp_labels: {severity: critical, job: a, namespace: c}
            exp_annotations:
              summary: The newest restorable point of a is more than a minute old.
              runbook: docs/operations/monitoring.md#tidemarkbackupstale

  - interval: 1m
    input_series:
      - {series: 'tidemark_backup_enabled{job="a", instance="1"}', values: '0x30'}
      - {series: 'etcd_server_is_learner{job="a", instance="1"}', values: '0x30'}
      - {series: 'tidemark_backup_enabled{job="a", instance="2"}', values: '1x30'}
      - {series: 'etcd_server_is_learner{job="a", instance="2"}', values: '0x30'}
      - {series: 'tidemark_backup_enabled{job="a", instance="3"}', values: '0x30'}
      - {series: 'etcd_server_is_learner{job="a", instance="3"}', values: '1x30'}
      - {series: 'tidemark_backup_enabled{job="a", namespace="b", instance="1"}', values: '0x30'}
      - {series: 'etcd_server_is_learner{job="a", namespace="b", instance="1"}', values: '0x30'}
    alert_rule_test:
      - {alertname: TidemarkBackupNotConfigured, eval_time: 14m, exp_alerts: []}
      - alertname: TidemarkBackupNotConfigured
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: a, instance: '1'}
            exp_annotations:
              summary: Member 1 has no --backup-url, although other members have one.
              runbook: docs/operations/monitoring.md#tidemarkbackupnotconfigured

  - interval: 1m
    input_series:
      - {series: 'tidemark_backup_failures_total{job="a", instance="1"}', values: '0+6x30'}
      - {series: 'tidemark_backup_failures_total{job="a", instance="2"}', values: '0x30'}
      - {series: 'tidemark_backup_failures_total{job="a", namespace="b", instance="1"}', values: '0 3x30'}
    alert_rule_test:
      - {alertname: TidemarkBackupFailing, eval_time: 15m, exp_alerts: []}
      - alertname: TidemarkBackupFailing
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, job: a}
            exp_annotations:
              summary: Backup operations of a have been failing for 15 minutes.
              runbook: docs/operations/monitoring.md#tidemarkbackupfailing

  - interval: 1m
    input_series:
      - {series: 'tidemark_backup_gaps_total{job="a", instance="1"}', values: '0x4 1x30'}
      - {series: 'tidemark_backup_gaps_total{job="a", namespace="b", instance="1"}', values: '3x30'}
      - {series: 'tidemark_backup_gaps_total{job="c", instance="1"}', values: '_x5 1x30'}
      - {series: 'process_start_time_seconds{job="c", instance="1"}', values: '_x5 290x30'}
    alert_rule_test:
      - {alertname: TidemarkBackupGap, eval_time: 4m, exp_alerts: []}
      - alertname: TidemarkBackupGap
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: a}
            exp_annotations:
              summary: The archive of a has a gap; some revisions cannot be restored.
              runbook: docs/operations/monitoring.md#tidemarkbackupgap
          - exp_labels: {severity: warning, job: c}
            exp_annotations:
              summary: The archive of c has a gap; some revisions cannot be restored.
              runbook: docs/operations/monitoring.md#tidemarkbackupgap

  - interval: 1m
    input_series:
      # In a, all members lag. In b, only one does. In c, the leader cannot copy the users.
      - {series: 'tidemark_standby_lag_seconds{job="a", instance="1"}', values: '0+60x10'}
      - {series: 'tidemark_standby_lag_seconds{job="b", instance="1"}', values: '0+60x10'}
      - {series: 'tidemark_standby_lag_seconds{job="b", instance="2"}', values: '0x10'}
      - {series: 'tidemark_standby_failing{job="c", instance="1"}', values: '0 1x10'}
      - {series: 'etcd_server_is_leader{job="c", instance="1"}', values: '1x10'}
    alert_rule_test:
      - {alertname: TidemarkStandbyLagging, eval_time: 5m, exp_alerts: []}
      - alertname: TidemarkStandbyLagging
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, job: a}
            exp_annotations:
              summary: The standby a lags behind its source, has an error, or is stuck in a promotion.
              runbook: docs/operations/monitoring.md#tidemarkstandbylagging
          - exp_labels: {severity: critical, job: c}
            exp_annotations:
              summary: The standby c lags behind its source, has an error, or is stuck in a promotion.
              runbook: docs/operations/monitoring.md#tidemarkstandbylagging

  - interval: 1m
    input_series:
      - {series: 'tidemark_standby_promoting{job="a", instance="1"}', values: '0 1x3'}
      - {series: 'tidemark_standby_promoting{job="b", instance="1"}', values: '0 1 0x2'}
    alert_rule_test:
      - {alertname: TidemarkPromotionUnfinished, eval_time: 1m, exp_alerts: []}
      - alertname: TidemarkPromotionUnfinished
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: a}
            exp_annotations:
              summary: The promotion of a is unfinished, so its source may take no writes.
              runbook: docs/operations/monitoring.md#tidemarkpromotionunfinished

  - interval: 1m
    input_series:
      # In a, the leader finds the source unsafe, and after an election the next leader does. Then the members restart.
      - {series: 'tidemark_standby_source_unsafe{job="a", instance="1"}', values: '0 1 0x10'}
      - {series: 'tidemark_standby_source_unsafe{job="a", instance="2"}', values: '0 0 0 1 0x8'}
      - {series: 'tidemark_standby_source_unsafe{job="a", namespace="b", instance="1"}', values: '0x12'}
    alert_rule_test:
      - {alertname: TidemarkStandbySourceUnsafe, eval_time: 0m, exp_alerts: []}
      - alertname: TidemarkStandbySourceUnsafe
        eval_time: 1m
        exp_alerts: &unsafe
          - exp_labels: {severity: critical, job: a}
            exp_annotations:
              summary: The source of the promoted cluster a has taken writes since the promotion, or cannot be fenced.
              runbook: docs/operations/monitoring.md#tidemarkstandbysourceunsafe
      - {alertname: TidemarkStandbySourceUnsafe, eval_time: 2m, exp_alerts: *unsafe}
      - {alertname: TidemarkStandbySourceUnsafe, eval_time: 6m, exp_alerts: []}

  - interval: 1m
    input_series:
      # a stays fenced. b is fenced for a rehearsal. c has a corrupt member, whose ID only begins like a fence's.
      - {series: 'etcd_debugging_server_alarms{job="a", instance="1", server_id="fe2ce00123456789", alarm_type="CORRUPT"}', values: '_ 1x5'}
      - {series: 'etcd_debugging_server_alarms{job="a", instance="1", server_id="f1", alarm_type="CORRUPT"}', values: '0x6'}
      - {series: 'etcd_debugging_server_alarms{job="b", instance="1", server_id="fe2ce00123456789", alarm_type="CORRUPT"}', values: '_ 1 stale'}
      - {series: 'etcd_debugging_server_alarms{job="c", instance="1", server_id="fe2ce0012345678", alarm_type="CORRUPT"}', values: '1x6'}
      - {series: 'etcd_debugging_server_alarms{job="other", instance="1", server_id="fe2ce00123456789", alarm_type="CORRUPT"}', values: '1x6'}
      - {series: 'tidemark_build_info{job="a", instance="1"}', values: '1x6'}
      - {series: 'tidemark_build_info{job="b", instance="1"}', values: '1x6'}
      - {series: 'tidemark_build_info{job="c", instance="1"}', values: '1x6'}
    alert_rule_test:
      - {alertname: TidemarkClusterFenced, eval_time: 1m, exp_alerts: []}
      - alertname: TidemarkClusterFenced
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: a}
            exp_annotations:
              summary: A standby has fenced a, which serves no clients.
              runbook: docs/operations/monitoring.md#tidemarkclusterfenced
      - alertname: TidemarkAlarmActive
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: c, server_id: fe2ce0012345678, alarm_type: CORRUPT}
            exp_annotations:
              summary: Member fe2ce0012345678 of c has a CORRUPT alarm.
              runbook: docs/operations/monitoring.md#tidemarkalarmactive
