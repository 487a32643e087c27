# Prometheus alerting rules for Tidemark. docs/operations/monitoring.md has a runbook entry for each.
#
# The rules name no job. A cluster is the set of targets that share the labels cluster, namespace and job;
# the first two may be absent. A join with tidemark_build_info excludes other programs that export the same metric.
groups:
  - name: tidemark-availability
    rules:
      - alert: TidemarkClusterDown
        expr: |
          max by (cluster, namespace, job) (up) == 0
          and on (cluster, namespace, job) last_over_time(tidemark_build_info[1d])
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No member of {{ $labels.job }} can be scraped.
          runbook: docs/operations/monitoring.md#tidemarkclusterdown

      - alert: TidemarkMemberDown
        expr: |
          up == 0
          and on (cluster, namespace, job) last_over_time(tidemark_build_info[1d])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.instance }} cannot be scraped.
          runbook: docs/operations/monitoring.md#tidemarkmemberdown

      - alert: TidemarkNoLeader
        expr: |
          etcd_server_has_leader == 0
          and on (cluster, namespace, job, instance) tidemark_build_info
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Member {{ $labels.instance }} has no leader.
          runbook: docs/operations/monitoring.md#tidemarknoleader

      - alert: TidemarkPeerUnreachable
        expr: |
          count by (cluster, namespace, job, Remote) (
            etcd_network_active_peers == 0 and etcd_network_known_peers == 1
            and on (cluster, namespace, job, instance) tidemark_build_info
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.Remote }} of {{ $labels.job }} is unreachable from a peer.
          runbook: docs/operations/monitoring.md#tidemarkpeerunreachable

      - alert: TidemarkFrequentElections
        expr: |
          max by (cluster, namespace, job) (
            increase(etcd_server_leader_changes_seen_total[15m])
            and on (cluster, namespace, job, instance) tidemark_build_info
          ) > 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The leader of {{ $labels.job }} changed more than 4 times in 15 minutes.
          runbook: docs/operations/monitoring.md#tidemarkfrequentelections

      - alert: TidemarkMemberLagging
        expr: |
          max by (cluster, namespace, job) (tidemark_leader_commit_index offset 1m)
          - on (cluster, namespace, job) group_right () tidemark_applied_index > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.instance }} is more than a minute behind the leader.
          runbook: docs/operations/monitoring.md#tidemarkmemberlagging

      - alert: TidemarkReadReplicaLagging
        # The replica still lacks an entry that was committed a minute ago.
        expr: |
          tidemark_read_replica_lag_entries > on (cluster, namespace, job, instance) group_left ()
          tidemark_commit_index - tidemark_commit_index offset 1m
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Read replica {{ $labels.member_id }} of {{ $labels.job }} is more than a minute behind the leader.
          runbook: docs/operations/monitoring.md#tidemarkreadreplicalagging

  - name: tidemark-requests
    rules:
      - alert: TidemarkRequestsFailing
        expr: |
          sum by (cluster, namespace, job, instance) (rate(grpc_server_handled_total{grpc_type="unary",
            grpc_code=~"Unknown|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
          / sum by (cluster, namespace, job, instance) (rate(grpc_server_handled_total{grpc_type="unary"}[5m])) > 0.05
          and on (cluster, namespace, job, instance) tidemark_build_info
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: More than 5% of the requests to member {{ $labels.instance }} fail.
          runbook: docs/operations/monitoring.md#tidemarkrequestsfailing

      - alert: TidemarkSlowWrites
        expr: histogram_quantile(0.99, rate(tidemark_write_commit_seconds_bucket[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: More than 1% of the entries from member {{ $labels.instance }} take over 1 s to commit.
          runbook: docs/operations/monitoring.md#tidemarkslowwrites

      - alert: TidemarkWritesThrottled
        expr: rate(tidemark_write_throttle_delayed_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.instance }} throttles writes because RocksDB compactions are behind.
          runbook: docs/operations/monitoring.md#tidemarkwritesthrottled

      - alert: TidemarkWatchersLagging
        expr: tidemark_watch_unsynced_watchers + tidemark_watch_victims > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.instance }} has had unsynced or blocked watchers for 15 minutes.
          runbook: docs/operations/monitoring.md#tidemarkwatcherslagging

      - alert: TidemarkPoolAlmostFull
        expr: tidemark_pool_used_bytes / tidemark_pool_capacity_bytes > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Clients of member {{ $labels.instance }} hold {{ $value | humanizePercentage }} of its pool ({{ $labels.kind }}).
          runbook: docs/operations/monitoring.md#tidemarkpoolalmostfull

      - alert: TidemarkRequestsRejected
        # The second term finds rejections before a member's first scrape, which increase() misses.
        expr: increase(tidemark_rejections_total[10m]) > 0 or (tidemark_rejections_total > 0 unless last_over_time(tidemark_rejections_total[1h] offset 10m))
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.instance }} has rejected requests at the limit {{ $labels.limit }}.
          runbook: docs/operations/monitoring.md#tidemarkrequestsrejected

      - alert: TidemarkConnectionsRejected
        expr: increase(tidemark_connections_rejected_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.instance }} rejects {{ $labels.listener }} connections.
          runbook: docs/operations/monitoring.md#tidemarkconnectionsrejected

  - name: tidemark-resources
    rules:
      # An alarm with such an ID is a standby's fence, which TidemarkClusterFenced reports.
      - alert: TidemarkAlarmActive
        expr: |
          max by (cluster, namespace, job, server_id, alarm_type) (
            etcd_debugging_server_alarms{server_id!~"fe2ce0.........."}
            and on (cluster, namespace, job, instance) tidemark_build_info
          ) == 1
        labels: {severity: critical}
        annotations:
          summary: Member {{ $labels.server_id }} of {{ $labels.job }} has a {{ $labels.alarm_type }} alarm.
          runbook: docs/operations/monitoring.md#tidemarkalarmactive

      - alert: TidemarkQuotaAlmostFull
        # A store that is compacted grows fast between compactions, so only a half-full one is extrapolated.
        expr: |
          (
            min_over_time(etcd_mvcc_db_total_size_in_use_in_bytes[10m]) / etcd_server_quota_backend_bytes > 0.8
            or predict_linear(etcd_mvcc_db_total_size_in_use_in_bytes[2m], 300) / etcd_server_quota_backend_bytes > 1
              and etcd_mvcc_db_total_size_in_use_in_bytes / etcd_server_quota_backend_bytes > 0.5
          ) and on (cluster, namespace, job, instance) tidemark_build_info
        labels: {severity: warning}
        annotations:
          summary: The database of member {{ $labels.instance }} is above 80% of its quota, or will be full within minutes.
          runbook: docs/operations/monitoring.md#tidemarkquotaalmostfull

      - alert: TidemarkPrefixQuotaAlmostFull
        expr: |
          max by (cluster, namespace, job, prefix) (
            tidemark_prefix_used_bytes / tidemark_prefix_quota_bytes > 0.8
            or tidemark_prefix_keys / tidemark_prefix_quota_keys > 0.8
          )
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The prefix {{ $labels.prefix }} of {{ $labels.job }} is above 80% of its quota.
          runbook: docs/operations/monitoring.md#tidemarkprefixquotaalmostfull

      - alert: TidemarkDiskAlmostFull
        expr: |
          tidemark_disk_available_bytes < on (cluster, namespace, job, instance) group_left ()
          2^26 + etcd_mvcc_db_total_size_in_bytes
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The {{ $labels.directory }} directory of member {{ $labels.instance }} is almost out of space.
          runbook: docs/operations/monitoring.md#tidemarkdiskalmostfull

      - alert: TidemarkDiskFillingUp
        expr: |
          predict_linear(tidemark_disk_available_bytes[1h], 4 * 3600) < 0
          and tidemark_disk_available_bytes offset 1h
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.directory }} directory of member {{ $labels.instance }} will be full within 4 hours.
          runbook: docs/operations/monitoring.md#tidemarkdiskfillingup

      - alert: TidemarkSlowFsync
        expr: |
          histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.5
          and on (cluster, namespace, job, instance) tidemark_build_info
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: More than 1% of the fsyncs of member {{ $labels.instance }} take over 0.5 s.
          runbook: docs/operations/monitoring.md#tidemarkslowfsync

      - alert: TidemarkHighGcTime
        expr: |
          sum by (cluster, namespace, job, instance) (rate(jvm_gc_collection_seconds_sum[5m])) > 0.2
          and on (cluster, namespace, job, instance) tidemark_build_info
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.instance }} spends more than 20% of its time in GC pauses.
          runbook: docs/operations/monitoring.md#tidemarkhighgctime

  - name: tidemark-tls
    rules:
      - alert: TidemarkCertificateExpiring
        # Short-lived certificates are renewed automatically, well before the last tenth of their lifetime.
        expr: |
          tidemark_tls_certificate_remaining_seconds < 30 * 86400
          and tidemark_tls_certificate_remaining_seconds < tidemark_tls_certificate_lifetime_seconds / 10
        labels: {severity: warning}
        annotations:
          summary: A certificate in {{ $labels.file }} of member {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.
          runbook: docs/operations/monitoring.md#tidemarkcertificateexpiring

      - alert: TidemarkHandshakesFailing
        expr: rate(tidemark_tls_handshake_failures_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: TLS handshakes on the {{ $labels.listener }} port of member {{ $labels.instance }} keep failing.
          runbook: docs/operations/monitoring.md#tidemarkhandshakesfailing

  - name: tidemark-backup
    rules:
      - alert: TidemarkBackupStale
        expr: |
          max by (cluster, namespace, job) (tidemark_backup_lag_seconds) > 60
          or max by (cluster, namespace, job) (tidemark_backup_enabled == 0 and etcd_server_is_leader == 1)
            and on (cluster, namespace, job) tidemark_backup_enabled == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The newest restorable point of {{ $labels.job }} is more than a minute old.
          runbook: docs/operations/monitoring.md#tidemarkbackupstale

      - alert: TidemarkBackupNotConfigured
        expr: |
          tidemark_backup_enabled == 0 and etcd_server_is_learner == 0
          and on (cluster, namespace, job) tidemark_backup_enabled == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.instance }} has no --backup-url, although other members have one.
          runbook: docs/operations/monitoring.md#tidemarkbackupnotconfigured

      - alert: TidemarkBackupFailing
        expr: sum by (cluster, namespace, job) (rate(tidemark_backup_failures_total[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Backup operations of {{ $labels.job }} have been failing for 15 minutes.
          runbook: docs/operations/monitoring.md#tidemarkbackupfailing

      - alert: TidemarkBackupGap
        # A member that starts from a rolled-back volume counts the gap before it is first scraped.
        expr: |
          sum by (cluster, namespace, job) (increase(tidemark_backup_gaps_total[1h])) > 0
          or sum by (cluster, namespace, job) (tidemark_backup_gaps_total and time() - process_start_time_seconds < 3600) > 0
        labels: {severity: warning}
        annotations:
          summary: The archive of {{ $labels.job }} has a gap; some revisions cannot be restored.
          runbook: docs/operations/monitoring.md#tidemarkbackupgap

  - name: tidemark-standby
    rules:
      - alert: TidemarkStandbyLagging
        expr: |
          min by (cluster, namespace, job) (tidemark_standby_lag_seconds) > 30
          or max by (cluster, namespace, job) (tidemark_standby_failing and etcd_server_is_leader == 1) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The standby {{ $labels.job }} lags behind its source, has an error, or is stuck in a promotion.
          runbook: docs/operations/monitoring.md#tidemarkstandbylagging

      - alert: TidemarkPromotionUnfinished
        expr: max by (cluster, namespace, job) (tidemark_standby_promoting) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The promotion of {{ $labels.job }} is unfinished, so its source may take no writes.
          runbook: docs/operations/monitoring.md#tidemarkpromotionunfinished

      # Some findings are the leader's alone, so the range keeps the alert firing across an election.
      - alert: TidemarkStandbySourceUnsafe
        expr: max by (cluster, namespace, job) (max_over_time(tidemark_standby_source_unsafe[2m])) == 1
        labels: {severity: critical}
        annotations:
          summary: The source of the promoted cluster {{ $labels.job }} has taken writes since the promotion, or cannot be fenced.
          runbook: docs/operations/monitoring.md#tidemarkstandbysourceunsafe

      # The alarms that TidemarkAlarmActive leaves out. A rehearsal's fence lasts only for a moment.
      - alert: TidemarkClusterFenced
        expr: |
          max by (cluster, namespace, job) (
            (etcd_debugging_server_alarms unless etcd_debugging_server_alarms{server_id!~"fe2ce0.........."})
            and on (cluster, namespace, job, instance) tidemark_build_info
          ) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A standby has fenced {{ $labels.job }}, which serves no clients.
          runbook: docs/operations/monitoring.md#tidemarkclusterfenced
