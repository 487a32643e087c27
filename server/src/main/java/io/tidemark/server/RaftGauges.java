package io.tidemark.server;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.clusterconfig.types.MemberIds;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.raftcore.RaftMember;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.metrics.SnapshotTransferMetrics;
import io.tidemark.raftcore.metrics.WriteMetrics;
import io.tidemark.raftcore.propose.ProposerStats;
import io.tidemark.raftcore.readindex.ReadIndexBatcher;
import io.tidemark.server.metrics.Scrape;
import io.tidemark.server.rpc.SlowCallLogger;
import io.tidemark.statemachine.kv.KvCounters;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Exports the Raft, proposal, ReadIndex, store and peer metrics of a member, under etcd's metric
 * names where they exist. Thread-safe.
 */
final class RaftGauges {
  private final RaftMember raft;
  private final SlowCallLogger slowCallLogger;

  RaftGauges(RaftMember raft, SlowCallLogger slowCallLogger) {
    this.raft = raft;
    this.slowCallLogger = slowCallLogger;
  }

  void addTo(Scrape scrape) {
    WriteMetrics writes = raft.writeMetrics();
    scrape.add("etcd_server_leader_changes_seen_total", (double) raft.leaderChanges());
    ProposerStats proposerStats = raft.proposerStats();
    scrape.add("etcd_server_proposals_pending", proposerStats.commands());
    scrape.add("etcd_server_proposals_failed_total", (double) writes.failedProposals());
    scrape.add(
        "etcd_server_slow_apply_total",
        (double) (writes.slowApplies() + slowCallLogger.slowReads()));
    ReadIndexBatcher barriers = raft.readIndexBatcher();
    scrape.add("etcd_server_slow_read_indexes_total", (double) barriers.slowReadIndexes());
    scrape.add("etcd_server_read_indexes_failed_total", (double) barriers.failedReads());
    scrape.add("tidemark_write_queued_bytes", (double) proposerStats.queuedBytes());
    scrape.add("etcd_server_apply_duration_seconds", "op", raft.applyDurations(), "version", "v3");
    slowCallLogger.requestMetrics().addTo(scrape);
    addStore(scrape);
    addAlarms(scrape);
    addPeers(scrape);
  }

  /**
   * Adds the MVCC metrics. Blocks on disk I/O: counting the keys reads one row per group of keys.
   */
  private void addStore(Scrape scrape) {
    KvCounters counters = raft.kvCounters();
    scrape.add("etcd_mvcc_range_total", (double) counters.ranges());
    scrape.add("etcd_mvcc_put_total", (double) counters.puts());
    scrape.add("etcd_mvcc_delete_total", (double) counters.deletes());
    scrape.add("etcd_mvcc_txn_total", (double) counters.txns());
    scrape.add("etcd_debugging_mvcc_total_put_size_in_bytes", (double) counters.putBytes());
    scrape.add("etcd_mvcc_db_open_read_transactions", (double) raft.openViews());
    try (ReadView view = raft.view()) {
      scrape.add("etcd_debugging_mvcc_keys_total", (double) view.count(KeyRange.ALL, 0));
    }
  }

  private static void addSnapshots(
      Scrape scrape, String direction, SnapshotTransferMetrics transfers, String... labels) {
    String prefix = "etcd_network_snapshot_" + direction;
    scrape.add(prefix + "_success", (double) transfers.successes(), labels);
    scrape.add(prefix + "_failures", (double) transfers.failures(), labels);
    scrape.add(prefix + "_inflights_total", (double) transfers.inFlight(), labels);
    scrape.add(prefix + "_total_duration_seconds", transfers.seconds(), labels);
  }

  private void addPeers(Scrape scrape) {
    PeerMetrics traffic = raft.peerMetrics();
    scrape.add(
        "tidemark_connections_rejected_total",
        (double) traffic.connectionQuota().rejections(),
        "listener",
        "peer");
    scrape.add("etcd_server_heartbeat_send_failures_total", (double) traffic.lateHeartbeats());
    scrape.add("etcd_snap_db_fsync_duration_seconds", traffic.snapshotFsyncSeconds());
    scrape.add("etcd_snap_db_save_total_duration_seconds", traffic.snapshotSaveSeconds());
    String self = MemberIds.hex(raft.status().memberId());
    Map<String, Integer> known = new TreeMap<>(Map.of(self, 0));
    traffic.peerIds().forEach(id -> known.put(id, 0));
    raft.members().forEach(member -> known.put(MemberIds.hex(member.getID()), 1));
    known.forEach(
        (id, value) -> scrape.add("etcd_network_known_peers", value, "Local", self, "Remote", id));

    for (String id : traffic.peerIds()) {
      PeerMetrics.Peer peer = traffic.peer(id);
      scrape.add("etcd_network_peer_sent_bytes_total", (double) peer.sentBytes(), "To", id);
      scrape.add("etcd_network_peer_sent_failures_total", (double) peer.sendFailures(), "To", id);
      scrape.add(
          "etcd_network_peer_received_bytes_total", (double) peer.receivedBytes(), "From", id);
      scrape.add(
          "etcd_network_peer_received_failures_total", (double) peer.receiveFailures(), "From", id);
      scrape.add("etcd_network_active_peers", peer.isActive() ? 1 : 0, "Local", self, "Remote", id);
      scrape.add(
          "etcd_network_disconnected_peers_total",
          (double) peer.disconnects(),
          "Local",
          self,
          "Remote",
          id);
      addSnapshots(scrape, "send", peer.snapshotsSent(), "To", id);
      addSnapshots(scrape, "receive", peer.snapshotsReceived(), "From", id);
    }
  }

  /**
   * Adds a gauge of 1 for each active alarm of any member, and of 0 for each alarm type that this
   * member has not raised.
   */
  private void addAlarms(Scrape scrape) {
    List<AlarmMember> raised = raft.alarms().all();
    for (AlarmType type : new AlarmType[] {AlarmType.NOSPACE, AlarmType.CORRUPT}) {
      AlarmMember localAlarm =
          AlarmMember.newBuilder().setMemberID(raft.status().memberId()).setAlarm(type).build();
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
