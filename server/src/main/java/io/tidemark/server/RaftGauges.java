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
 * What a member's log, writes, barriers and peers say, as metrics under etcd's names. Any thread.
 */
final class RaftGauges {
  private final RaftMember raft;
  private final SlowCallLogger slow;

  RaftGauges(RaftMember raft, SlowCallLogger slow) {
    this.raft = raft;
    this.slow = slow;
  }

  void addTo(MetricFamilies lines) {
    WriteMetrics writes = raft.writeMetrics();
    lines.counter("etcd_server_leader_changes_seen_total", (double) raft.leaderChanges());
    ProposerStats waiting = raft.proposerStats();
    lines.gauge("etcd_server_proposals_pending", waiting.commands());
    lines.counter("etcd_server_proposals_failed_total", (double) writes.failedProposals());
    lines.counter(
        "etcd_server_slow_apply_total", (double) (writes.slowApplies() + slow.slowReads()));
    ReadIndexBatcher barriers = raft.readIndexBatcher();
    lines.counter("etcd_server_slow_read_indexes_total", (double) barriers.slowReadIndexes());
    lines.counter("etcd_server_read_indexes_failed_total", (double) barriers.failedReads());
    lines.gauge("tidemark_write_queued_bytes", (double) waiting.queuedBytes());
    lines.histograms(
        "etcd_server_apply_duration_seconds", "op", ",version=\"v3\"", raft.applyDurations());
    slow.requests().addTo(lines);
    addStore(lines);
    addAlarms(lines);
    addPeers(lines);
  }

  /** Blocks on the disk, for one row per group of keys. */
  private void addStore(MetricFamilies lines) {
    KvCounters counters = raft.kvCounters();
    lines.counter("etcd_mvcc_range_total", (double) counters.ranges());
    lines.counter("etcd_mvcc_put_total", (double) counters.puts());
    lines.counter("etcd_mvcc_delete_total", (double) counters.deletes());
    lines.counter("etcd_mvcc_txn_total", (double) counters.txns());
    lines.gauge("etcd_debugging_mvcc_total_put_size_in_bytes", (double) counters.putBytes());
    lines.gauge("etcd_mvcc_db_open_read_transactions", (double) raft.openViews());
    try (ReadView view = raft.view()) {
      lines.gauge("etcd_debugging_mvcc_keys_total", (double) view.count(KeyRange.ALL, 0));
    }
  }

  private static void addSnapshots(
      MetricFamilies lines, String direction, String labels, SnapshotTransferMetrics transfers) {
    String prefix = "etcd_network_snapshot_" + direction;
    lines.counter(prefix + "_success" + labels, (double) transfers.successes());
    lines.counter(prefix + "_failures" + labels, (double) transfers.failures());
    lines.gauge(prefix + "_inflights_total" + labels, (double) transfers.inFlight());
    lines.histogram(prefix + "_total_duration_seconds" + labels, transfers.seconds());
  }

  private void addPeers(MetricFamilies lines) {
    PeerMetrics traffic = raft.peerMetrics();
    lines.counter(
        "tidemark_connections_rejected_total{listener=\"peer\"}",
        (double) traffic.connectionQuota().rejections());
    lines.counter("etcd_server_heartbeat_send_failures_total", (double) traffic.lateHeartbeats());
    lines.histogram("etcd_snap_db_fsync_duration_seconds", traffic.snapshotFsyncSeconds());
    lines.histogram("etcd_snap_db_save_total_duration_seconds", traffic.snapshotSaveSeconds());
    String self = MemberIds.hex(raft.status().memberId());
    Function<String, String> pair = id -> "{Local=\"" + self + "\",Remote=\"" + id + "\"}";
    Map<String, Integer> known = new TreeMap<>(Map.of(self, 0));
    traffic.peerIds().forEach(id -> known.put(id, 0));
    raft.members().forEach(member -> known.put(MemberIds.hex(member.getID()), 1));
    known.forEach((id, value) -> lines.gauge("etcd_network_known_peers" + pair.apply(id), value));

    for (String id : traffic.peerIds()) {
      PeerMetrics.Peer peer = traffic.peer(id);
      String to = "{To=\"" + id + "\"}";
      lines.counter("etcd_network_peer_sent_bytes_total" + to, (double) peer.sentBytes());
      lines.counter("etcd_network_peer_sent_failures_total" + to, (double) peer.sendFailures());
      String from = "{From=\"" + id + "\"}";
      lines.counter("etcd_network_peer_received_bytes_total" + from, (double) peer.receivedBytes());
      lines.counter(
          "etcd_network_peer_received_failures_total" + from, (double) peer.receiveFailures());
      lines.gauge("etcd_network_active_peers" + pair.apply(id), peer.isActive() ? 1 : 0);
      lines.counter(
          "etcd_network_disconnected_peers_total" + pair.apply(id), (double) peer.disconnects());
      addSnapshots(lines, "send", to, peer.snapshotsSent());
      addSnapshots(lines, "receive", from, peer.snapshotsReceived());
    }
  }

  /** Those of all members, and that this one has none. */
  private void addAlarms(MetricFamilies lines) {
    List<AlarmMember> raised = raft.alarms().all();
    for (AlarmType type : new AlarmType[] {AlarmType.NOSPACE, AlarmType.CORRUPT}) {
      AlarmMember own =
          AlarmMember.newBuilder().setMemberID(raft.status().memberId()).setAlarm(type).build();
      if (!raised.contains(own)) {
        lines.gauge(alarm(own), 0);
      }
    }
    raised.forEach(alarm -> lines.gauge(alarm(alarm), 1));
  }

  private static String alarm(AlarmMember alarm) {
    return "etcd_debugging_server_alarms{server_id=\""
        + MemberIds.hex(alarm.getMemberID())
        + "\",alarm_type=\""
        + alarm.getAlarm()
        + "\"}";
  }
}
