package io.tidemark.server;

import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.clusterconfig.types.MemberIds;
import io.tidemark.raftcore.RaftStatus;
import io.tidemark.raftcore.lease.LeaseMetrics;
import io.tidemark.server.metrics.MetricFamilies;
import io.tidemark.server.request.Replica;
import io.tidemark.watch.model.WatchStats;
import java.util.function.BooleanSupplier;

/**
 * Exports a member's status and its watch and lease statistics, under etcd's metric names where
 * they exist. Thread-safe.
 */
final class MemberGauges {
  private final Replica replica;
  private final TidemarkVersion version;
  private final long quotaBytes;
  private final BooleanSupplier ready;

  MemberGauges(Replica replica, TidemarkVersion version, long quotaBytes, BooleanSupplier ready) {
    this.replica = replica;
    this.version = version;
    this.quotaBytes = quotaBytes;
    this.ready = ready;
  }

  void addTo(MetricFamilies families) {
    RaftStatus status = replica.status();
    WatchStats watchStats = replica.watchableStore().stats();
    families.gauge("etcd_server_has_leader", status.leaderId() == 0 ? 0 : 1);
    families.gauge("etcd_server_is_leader", status.leaderId() == status.memberId() ? 1 : 0);
    families.gauge("etcd_server_is_learner", status.isLearner() ? 1 : 0);
    families.gauge("etcd_server_id{server_id=\"" + MemberIds.hex(status.memberId()) + "\"}", 1);
    families.gauge("etcd_server_version{server_version=\"" + version.server() + "\"}", 1);
    families.gauge(
        "etcd_cluster_version{cluster_version=\""
            + version.cluster().replaceFirst("\\.0$", "")
            + "\"}",
        1);
    families.gauge("etcd_server_proposals_committed_total", status.commitIndex());
    families.gauge("etcd_server_proposals_applied_total", status.appliedIndex());
    families.gauge("etcd_server_quota_backend_bytes", quotaBytes);
    families.gauge("etcd_mvcc_db_total_size_in_bytes", status.dbSize());
    families.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", status.dbSizeInUse());
    families.gauge("etcd_debugging_mvcc_watch_stream_total", watchStats.streams());
    families.gauge("etcd_debugging_mvcc_watcher_total", watchStats.watchers());
    families.gauge(
        "etcd_debugging_mvcc_slow_watcher_total", watchStats.unsynced() + watchStats.victims());
    families.gauge("etcd_debugging_mvcc_pending_events_total", watchStats.pendingEvents());
    families.counter("etcd_debugging_mvcc_events_total", watchStats.events());
    LeaseMetrics leases = replica.leaseMetrics();
    families.counter("etcd_debugging_lease_granted_total", leases.granted());
    families.counter("etcd_debugging_lease_revoked_total", leases.revoked());
    families.counter("etcd_debugging_lease_renewed_total", leases.renewed());
    families.counter("etcd_debugging_server_lease_expired_total", leases.expired());
    families.gauge("tidemark_leader_commit_index", status.leaderCommitIndex());
    families.gauge("tidemark_leader_commit_age_milliseconds", status.leaderCommitAge().toMillis());
    families.gauge("tidemark_watch_synced_watchers", watchStats.synced());
    families.gauge("tidemark_watch_unsynced_watchers", watchStats.unsynced());
    families.gauge("tidemark_watch_victims", watchStats.victims());
    families.gauge("tidemark_watch_queued_bytes", watchStats.queuedBytes());
    families.gauge("tidemark_watch_ring_revisions", watchStats.ringRevisions());
    families.gauge("tidemark_watch_ring_bytes", watchStats.ringBytes());
    families.counter("tidemark_watch_compact_cancels_total", watchStats.compactCancels());
    families.counter("tidemark_watch_overflows_total", watchStats.queueOverflows());
    families.counter("tidemark_watch_disk_revisions_total", watchStats.revisionsReadFromDisk());
    families.counter("tidemark_watch_progress_responses_total", watchStats.progressAllSent());
    families.counter("tidemark_watch_progress_skipped_total", watchStats.progressAllSkipped());
    // Omit revisions until the member has caught up, because they may be lower than those it
    // reported before a restart.
    if (ready.getAsBoolean()) {
      families.gauge("etcd_debugging_mvcc_current_revision", status.appliedRevision());
      families.gauge("etcd_debugging_mvcc_compact_revision", replica.compactRevision());
      families.gauge("etcd_debugging_auth_revision", replica.authStore().state().revision());
      families.gauge("tidemark_applied_revision", status.appliedRevision());
      families.gauge("tidemark_watch_dispatched_revision", status.dispatchedRevision());
    }
  }
}
