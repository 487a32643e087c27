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
import io.tidemark.server.metrics.MetricFamilies;
import io.tidemark.server.rpc.SlowCallLogger;
import io.tidemark.statemachine.kv.KvCounters;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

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

  void addTo(MetricFamilies families) {
    WriteMetrics writes = raft.writeMetrics();
    families.counter("etcd_server_leader_changes_seen_total", (double) raft.leaderChanges());
    ProposerStats proposerStats = raft.proposerStats();
    families.gauge("etcd_server_proposals_pending", proposerStats.commands());
    families.counter("etcd_server_proposals_failed_total", (double) writes.failedProposals());
    families.counter(
        "etcd_server_slow_apply_total",
        (double) (writes.slowApplies() + slowCallLogger.slowReads()));
    ReadIndexBatcher barriers = raft.readIndexBatcher();
    families.counter("etcd_server_slow_read_indexes_total", (double) barriers.slowReadIndexes());
    families.counter("etcd_server_read_indexes_failed_total", (double) barriers.failedReads());
    families.gauge("tidemark_write_queued_bytes", (double) proposerStats.queuedBytes());
    families.histograms(
        "etcd_server_apply_duration_seconds", "op", ",version=\"v3\"", raft.applyDurations());
    slowCallLogger.requestMetrics().addTo(families);
    addStore(families);
    addAlarms(families);
    addPeers(families);
  }

  /**
   * Adds the MVCC metrics. Blocks on disk I/O: counting the keys reads one row per group of keys.
   */
  private void addStore(MetricFamilies families) {
    KvCounters counters = raft.kvCounters();
    families.counter("etcd_mvcc_range_total", (double) counters.ranges());
    families.counter("etcd_mvcc_put_total", (double) counters.puts());
    families.counter("etcd_mvcc_delete_total", (double) counters.deletes());
    families.counter("etcd_mvcc_txn_total", (double) counters.txns());
    families.gauge("etcd_debugging_mvcc_total_put_size_in_bytes", (double) counters.putBytes());
    families.gauge("etcd_mvcc_db_open_read_transactions", (double) raft.openViews());
    try (ReadView view = raft.view()) {
      families.gauge("etcd_debugging_mvcc_keys_total", (double) view.count(KeyRange.ALL, 0));
    }
  }

  private static void addSnapshots(
      MetricFamilies families, String direction, String labels, SnapshotTransferMetrics transfers) {
    String prefix = "etcd_network_snapshot_" + direction;
    families.counter(prefix + "_success" + labels, (double) transfers.successes());
    families.counter(prefix + "_failures" + labels, (double) transfers.failures());
    families.gauge(prefix + "_inflights_total" + labels, (double) transfers.inFlight());
    families.histogram(prefix + "_total_duration_seconds" + labels, transfers.seconds());
  }

  private void addPeers(MetricFamilies families) {
    PeerMetrics traffic = raft.peerMetrics();
    families.counter(
        "tidemark_connections_rejected_total{listener=\"peer\"}",
        (double) traffic.connectionQuota().rejections());
    families.counter(
        "etcd_server_heartbeat_send_failures_total", (double) traffic.lateHeartbeats());
    families.histogram("etcd_snap_db_fsync_duration_seconds", traffic.snapshotFsyncSeconds());
    families.histogram("etcd_snap_db_save_total_duration_seconds", traffic.snapshotSaveSeconds());
    String self = MemberIds.hex(raft.status().memberId());
    Function<String, String> peerLabels = id -> "{Local=\"" + self + "\",Remote=\"" + id + "\"}";
    Map<String, Integer> known = new TreeMap<>(Map.of(self, 0));
    traffic.peerIds().forEach(id -> known.put(id, 0));
    raft.members().forEach(member -> known.put(MemberIds.hex(member.getID()), 1));
    known.forEach(
        (id, value) -> families.gauge("etcd_network_known_peers" + peerLabels.apply(id), value));

    for (String id : traffic.peerIds()) {
      PeerMetrics.Peer peer = traffic.peer(id);
      String to = "{To=\"" + id + "\"}";
      families.counter("etcd_network_peer_sent_bytes_total" + to, (double) peer.sentBytes());
      families.counter("etcd_network_peer_sent_failures_total" + to, (double) peer.sendFailures());
      String from = "{From=\"" + id + "\"}";
      families.counter(
          "etcd_network_peer_received_bytes_total" + from, (double) peer.receivedBytes());
      families.counter(
          "etcd_network_peer_received_failures_total" + from, (double) peer.receiveFailures());
      families.gauge("etcd_network_active_peers" + peerLabels.apply(id), peer.isActive() ? 1 : 0);
      families.counter(
          "etcd_network_disconnected_peers_total" + peerLabels.apply(id),
          (double) peer.disconnects());
      addSnapshots(families, "send", to, peer.snapshotsSent());
      addSnapshots(families, "receive", from, peer.snapshotsReceived());
    }
  }

  /**
   * Adds a gauge of 1 for each active alarm of any member, and of 0 for each alarm type that this
   * member has not raised.
   */
  private void addAlarms(MetricFamilies families) {
    List<AlarmMember> raised = raft.alarms().all();
    for (AlarmType type : new AlarmType[] {AlarmType.NOSPACE, AlarmType.CORRUPT}) {
      AlarmMember localAlarm =
          AlarmMember.newBuilder().setMemberID(raft.status().memberId()).setAlarm(type).build();
      if (!raised.contains(localAlarm)) {
        families.gauge(alarmSampleName(localAlarm), 0);
      }
    }
    raised.forEach(alarm -> families.gauge(alarmSampleName(alarm), 1));
  }

  private static String alarmSampleName(AlarmMember alarm) {
    return "etcd_debugging_server_alarms{server_id=\""
        + MemberIds.hex(alarm.getMemberID())
        + "\",alarm_type=\""
        + alarm.getAlarm()
        + "\"}";
  }
}
