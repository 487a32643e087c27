package io.tidemark.server;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.clusterconfig.types.MemberIds;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.DiskUsage;
import io.tidemark.member.membership.ClusterAdmin;
import io.tidemark.member.propose.ProposerStats;
import io.tidemark.member.read.ReadIndexBatcher;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.StorageStats;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.node.ReplicatedLog;
import io.tidemark.server.metrics.Scrape;
import io.tidemark.statemachine.kv.KvCounters;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Exports the Raft, proposal, ReadIndex, store and peer metrics of a member, under etcd's metric
 * names where they exist. Thread-safe.
 */
record RaftGauges(
    ReplicatedLog log,
    Supplier<ProposerStats> proposer,
    ReadIndexBatcher barriers,
    LocalStore store,
    ClusterAdmin admin,
    RaftMemberConfig config) {

  void addTo(Scrape scrape) {
    scrape.add("etcd_server_leader_changes_seen_total", (double) log.leadership().leaderChanges());
    ProposerStats proposerStats = proposer.get();
    scrape.add("etcd_server_proposals_pending", proposerStats.commands());

    scrape.add("etcd_server_slow_read_indexes_total", (double) barriers.slowReadIndexes());
    scrape.add("etcd_server_read_indexes_failed_total", (double) barriers.failedReads());
    scrape.add("tidemark_write_queued_bytes", (double) proposerStats.queuedBytes());
    addStore(scrape);
    addDisk(scrape);
    addAlarms(scrape);
    addPeers(scrape);
  }

  /** Adds the MVCC metrics. Blocks on disk I/O, because the number of keys is read from RocksDB. */
  private void addStore(Scrape scrape) {
    KvCounters counters = store.counters();
    scrape.add("etcd_mvcc_range_total", (double) counters.ranges());
    scrape.add("etcd_mvcc_put_total", (double) counters.puts());
    scrape.add("etcd_mvcc_delete_total", (double) counters.deletes());
    scrape.add("etcd_mvcc_txn_total", (double) counters.txns());
    scrape.add("etcd_debugging_mvcc_total_put_size_in_bytes", (double) counters.putBytes());
    scrape.add("etcd_mvcc_db_open_read_transactions", (double) store.openViews());
    try (ReadView view = store.view()) {
      scrape.add("etcd_debugging_mvcc_keys_total", (double) view.count(KeyRange.ALL, 0));
    }
  }

  /** Adds the metrics of RocksDB and the file systems. Blocks on disk I/O. */
  private void addDisk(Scrape scrape) {
    StorageStats stats = store.storageStats();
    scrape.add("tidemark_store_level0_files", (double) stats.level0Files());
    scrape.add("tidemark_store_pending_compaction_bytes", (double) stats.pendingCompactionBytes());
    scrape.add("tidemark_store_block_cache_hits_total", (double) stats.blockCacheHits());
    scrape.add("tidemark_store_block_cache_misses_total", (double) stats.blockCacheMisses());
    scrape.add("tidemark_store_write_stall_seconds_total", stats.stallMicros() / 1e6);
    scrape.add("tidemark_store_visited_rows_total", (double) stats.visitedRows());
    scrape.add("tidemark_store_pinned_views", store.pinnedViews());
    scrape.add("tidemark_store_pinned_bytes", (double) store.pinnedBytes());
    DiskUsage usage = DiskUsage.of(config);
    scrape.add("tidemark_disk_used_bytes", (double) usage.storeBytes(), "component", "store");
    scrape.add("tidemark_disk_used_bytes", (double) usage.logBytes(), "component", "log");
    scrape.add(
        "tidemark_disk_used_bytes", (double) usage.snapshotBytes(), "component", "snapshots");
    Path data = config.dataDirectory();
    Path wal = Objects.requireNonNullElse(config.wal().directory(), data);
    scrape.add(
        "tidemark_disk_available_bytes",
        (double) data.toFile().getUsableSpace(),
        "directory",
        "data");
    scrape.add(
        "tidemark_disk_available_bytes",
        (double) wal.toFile().getUsableSpace(),
        "directory",
        "wal");
  }

  private void addPeers(Scrape scrape) {
    PeerMetrics traffic = log.peerMetrics();
    scrape.addConnections(traffic.connectionQuota());
    String self = MemberIds.hex(config.memberId());
    Stream.concat(Stream.of(config.memberId()), admin.members().stream().map(Member::getID))
        .distinct()
        .map(MemberIds::hex)
        .forEach(id -> scrape.add("etcd_network_known_peers", 1, "Local", self, "Remote", id));
    traffic.forEach((id, peer) ->
        scrape.add(
            "etcd_network_active_peers", peer.isActive() ? 1 : 0, "Local", self, "Remote", id));
  }

  /**
   * Adds a gauge of 1 for each active alarm of any member, and of 0 for each alarm type that this
   * member has not raised.
   */
  private void addAlarms(Scrape scrape) {
    List<AlarmMember> raised = store.alarms().all();
    for (AlarmType type : new AlarmType[] {AlarmType.NOSPACE, AlarmType.CORRUPT}) {
      AlarmMember localAlarm =
          AlarmMember.newBuilder().setMemberID(config.memberId()).setAlarm(type).build();
      if (!raised.contains(localAlarm)) {
        addAlarm(scrape, localAlarm, 0);
      }
    }
    raised.forEach(alarm -> addAlarm(scrape, alarm, 1));
  }

  private static void addAlarm(Scrape scrape, AlarmMember alarm, int value) {
    scrape.add(
        "etcd_debugging_server_alarms",
        value,
        "server_id",
        MemberIds.hex(alarm.getMemberID()),
        "alarm_type",
        alarm.getAlarm().name());
  }
}
