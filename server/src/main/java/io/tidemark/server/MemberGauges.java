package io.tidemark.server;

import com.google.protobuf.TextFormat;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.clusterconfig.types.MemberIds;
import io.tidemark.member.monitor.RaftStatus;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.member.store.LocalStore;
import io.tidemark.server.metrics.Scrape;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.quota.PrefixQuota;
import io.tidemark.watch.WatchableStore;
import io.tidemark.watch.model.WatchStats;
import java.util.function.BooleanSupplier;

/**
 * Exports a member's status and its watch statistics, under etcd's metric names where they exist.
 * Thread-safe.
 */
record MemberGauges(
    StatusReporter reporter,
    LocalStore store,
    WatchableStore watchableStore,
    TidemarkVersion version,
    MemberConfig config,
    BooleanSupplier ready) {

  void addTo(Scrape scrape) {
    RaftStatus status = reporter.status();
    WatchStats watchStats = watchableStore.stats();
    scrape.add("etcd_server_has_leader", status.leaderId() == 0 ? 0 : 1);
    scrape.add("etcd_server_is_leader", status.leaderId() == status.memberId() ? 1 : 0);
    scrape.add("etcd_server_is_learner", status.isLearner() ? 1 : 0);
    scrape.add("etcd_server_id", 1, "server_id", MemberIds.hex(status.memberId()));
    scrape.add("etcd_server_version", 1, "server_version", version.server());
    scrape.add(
        "etcd_cluster_version", 1, "cluster_version", version.cluster().replaceFirst("\\.0$", ""));
    // In etcd, each proposal is an entry. Those of an entry are known only once it is applied.
    long batched = store.batchedCommands();
    scrape.add("etcd_server_proposals_committed_total", status.commitIndex() + batched);
    scrape.add("etcd_server_proposals_applied_total", status.appliedIndex() + batched);
    scrape.add("tidemark_commit_index", status.commitIndex());
    scrape.add("tidemark_applied_index", status.appliedIndex());
    scrape.add("etcd_server_quota_backend_bytes", config.limits().quotaBackendBytes());
    scrape.add("etcd_mvcc_db_total_size_in_bytes", status.dbSize());
    scrape.add("etcd_mvcc_db_total_size_in_use_in_bytes", status.dbSizeInUse());
    scrape.add("etcd_debugging_mvcc_watch_stream_total", watchStats.streams());
    scrape.add("etcd_debugging_mvcc_watcher_total", watchStats.watchers());
    scrape.add(
        "etcd_debugging_mvcc_slow_watcher_total", watchStats.unsynced() + watchStats.victims());
    scrape.add("etcd_debugging_mvcc_pending_events_total", watchStats.pendingEvents());
    scrape.add("etcd_debugging_mvcc_events_total", watchStats.events());
    addFeatureGate(scrape, "InitialCorruptCheck", config.corruption().initialCheck());
    addFeatureGate(
        scrape, "CompactHashCheck", !config.corruption().compactHashCheckInterval().isZero());
    scrape.add("tidemark_build_info", 1, "version", TidemarkVersion.TIDEMARK);
    scrape.add("tidemark_feature_level", store.clusterVersion().level().number());
    scrape.add("tidemark_min_feature_level", SupportedLevels.OF_PROCESS.min().number());
    scrape.add("tidemark_max_feature_level", SupportedLevels.OF_PROCESS.max().number());
    scrape.add("tidemark_is_read_replica", reporter.isReadReplica() ? 1 : 0);
    reporter
        .readReplicaLags()
        .forEach(
            (id, lag) -> scrape.add("tidemark_read_replica_lag_entries", lag, "member_id", id));
    scrape.add("tidemark_leader_commit_index", status.leaderCommitIndex());
    scrape.add("tidemark_leader_commit_age_milliseconds", status.leaderCommitAge().toMillis());
    scrape.add("tidemark_watch_synced_watchers", watchStats.synced());
    scrape.add("tidemark_watch_unsynced_watchers", watchStats.unsynced());
    scrape.add("tidemark_watch_victims", watchStats.victims());
    scrape.add("tidemark_watch_queued_bytes", watchStats.queuedBytes());
    scrape.add("tidemark_watch_ring_revisions", watchStats.ringRevisions());
    scrape.add("tidemark_watch_ring_bytes", watchStats.ringBytes());
    scrape.add("tidemark_watch_compact_cancels_total", watchStats.compactCancels());
    scrape.add("tidemark_watch_victim_transitions_total", watchStats.victimTransitions());
    scrape.add("tidemark_watch_disk_revisions_total", watchStats.revisionsReadFromDisk());
    scrape.add("tidemark_watch_progress_responses_total", watchStats.progressAllSent());
    scrape.add("tidemark_watch_progress_skipped_total", watchStats.progressAllSkipped());
    store.quotas().all().forEach(quota -> addQuota(scrape, quota));
    // Omit revisions until the member has caught up, because they may be lower than those it
    // reported before a restart.
    if (ready.getAsBoolean()) {
      scrape.add("etcd_debugging_mvcc_current_revision", status.appliedRevision());
      scrape.add("etcd_debugging_mvcc_compact_revision", store.compactRevision());
      scrape.add("etcd_debugging_auth_revision", store.authStore().state().revision());
      scrape.add("tidemark_applied_revision", status.appliedRevision());
      scrape.add("tidemark_watch_dispatched_revision", status.dispatchedRevision());
    }
  }

  /** A prefix may be any bytes, so its label is escaped as in the errors of its quota. */
  private static void addQuota(Scrape scrape, PrefixQuota quota) {
    String prefix = TextFormat.escapeBytes(quota.prefix());
    if (quota.isCounted()) {
      scrape.add("tidemark_prefix_used_bytes", quota.usage().bytes(), "prefix", prefix);
      scrape.add("tidemark_prefix_history_bytes", quota.usage().historyBytes(), "prefix", prefix);
      scrape.add("tidemark_prefix_keys", quota.usage().keys(), "prefix", prefix);
    }
    if (quota.maxBytes() > 0) {
      scrape.add("tidemark_prefix_quota_bytes", quota.maxBytes(), "prefix", prefix);
    }
    if (quota.maxKeys() > 0) {
      scrape.add("tidemark_prefix_quota_keys", quota.maxKeys(), "prefix", prefix);
    }
  }

  /** Exports an etcd feature gate that Tidemark implements. */
  private static void addFeatureGate(Scrape scrape, String name, boolean enabled) {
    scrape.add("etcd_server_feature_enabled", enabled ? 1 : 0, "name", name, "stage", "ALPHA");
  }
}
