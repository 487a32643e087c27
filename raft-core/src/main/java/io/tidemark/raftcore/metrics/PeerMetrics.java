package io.tidemark.raftcore.metrics;

import static io.tidemark.common.metrics.LabeledMetric.counters;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Metric;
import com.codahale.metrics.MetricRegistry;
import io.tidemark.common.io.FileDescriptorLimits;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.common.metrics.LabeledMetric;
import io.tidemark.common.net.ConnectionQuota;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * Counts the message bytes and failures between this member and each peer since startup. Byte
 * counts exclude HTTP/2 and TLS overhead. Thread-safe.
 */
public final class PeerMetrics {
  private static final List<String> PEER_LABELS = List.of("To", "From", "Remote");

  private final Map<String, Peer> peers = new ConcurrentHashMap<>();
  private final MetricRegistry registry;
  private final String localId;
  private final Counter lateHeartbeats;
  private final BucketHistogram snapshotFsyncSeconds = BucketHistogram.exponential(0.001, 2, 14);
  private final BucketHistogram snapshotSaveSeconds = BucketHistogram.exponential(0.1, 2, 10);

  private final ConnectionQuota connections =
      new ConnectionQuota("peer", FileDescriptorLimits.ofProcess().peerConnections());

  /**
   * Registers the metrics in the member's registry.
   *
   * @param localId this member's ID in hexadecimal
   */
  public PeerMetrics(MetricRegistry registry, String localId) {
    this.registry = registry;
    this.localId = localId;
    lateHeartbeats = registry.counter("etcd_server_heartbeat_send_failures_total");
    registry.register("etcd_snap_db_fsync_duration_seconds", snapshotFsyncSeconds);
    registry.register("etcd_snap_db_save_total_duration_seconds", snapshotSaveSeconds);
  }

  /** Returns the quota for inbound connections on the peer port. */
  public ConnectionQuota connectionQuota() {
    return connections;
  }

  /** The metrics of one peer. */
  public final class Peer {
    private final Counter sent;
    private final Counter received;
    private final Counter sendFailures;
    private final Counter receiveFailures;
    private final Counter disconnects;
    private final AtomicBoolean active = new AtomicBoolean();
    private final SnapshotTransferMetrics snapshotsSent;
    private final SnapshotTransferMetrics snapshotsReceived;

    private Peer(String id) {
      sent = counters(registry, "etcd_network_peer_sent_bytes_total", "To").labels(id);
      sendFailures = counters(registry, "etcd_network_peer_sent_failures_total", "To").labels(id);
      received = counters(registry, "etcd_network_peer_received_bytes_total", "From").labels(id);
      receiveFailures =
          counters(registry, "etcd_network_peer_received_failures_total", "From").labels(id);
      disconnects =
          counters(registry, "etcd_network_disconnected_peers_total", "Local", "Remote")
              .labels(localId, id);
      snapshotsSent = new SnapshotTransferMetrics(registry, "etcd_network_snapshot_send", "To", id);
      snapshotsReceived =
          new SnapshotTransferMetrics(registry, "etcd_network_snapshot_receive", "From", id);
    }

    /** Records whether the peer is reachable, and returns whether that is a change. */
    public boolean setActive(boolean reachable) {
      boolean changed = active.getAndSet(reachable) != reachable;
      if (changed && !reachable) {
        disconnects.inc();
      }
      return changed;
    }

    /** Returns whether the last probe reached the peer. */
    public boolean isActive() {
      return active.get();
    }

    /** Records that an inbound Raft RPC from the peer failed. */
    public void recordReceiveFailure() {
      receiveFailures.inc();
    }

    public SnapshotTransferMetrics snapshotsSent() {
      return snapshotsSent;
    }

    public SnapshotTransferMetrics snapshotsReceived() {
      return snapshotsReceived;
    }

    public void recordSent(long bytes) {
      sent.inc(bytes);
    }

    public void recordReceived(long bytes) {
      received.inc(bytes);
    }

    /** Records that a request to the peer received no response. */
    public void recordSendFailure() {
      sendFailures.inc();
    }
  }

  /**
   * Returns the metrics of a peer, creating them on first use.
   *
   * @param id the Ratis peer ID, which is the member ID in hexadecimal
   */
  public Peer peer(String id) {
    Peer existing = peers.get(id);
    return existing != null ? existing : peers.computeIfAbsent(id, Peer::new);
  }

  /** Records that this leader sent a heartbeat more than two intervals after the previous one. */
  public void recordLateHeartbeat() {
    lateHeartbeats.inc();
  }

  /** Returns the histogram of the time to fsync each chunk of a received snapshot. */
  public BucketHistogram snapshotFsyncSeconds() {
    return snapshotFsyncSeconds;
  }

  /** Returns the histogram of the time to receive and save a snapshot from any peer. */
  public BucketHistogram snapshotSaveSeconds() {
    return snapshotSaveSeconds;
  }

  /** Visits the metrics of each peer with its ID. */
  public void forEach(BiConsumer<String, Peer> visitor) {
    peers.forEach(visitor);
  }

  /** Returns the IDs of the peers that have metrics. */
  public Set<String> peerIds() {
    return Set.copyOf(peers.keySet());
  }

  /** Removes all series of the peers whose IDs match, including those of Ratis. */
  public void removePeers(Predicate<String> ids) {
    peers.keySet().removeIf(ids);
    for (Metric metric : registry.getMetrics().values()) {
      if (metric instanceof LabeledMetric<?> family) {
        PEER_LABELS.forEach(label -> family.removeIf(label, ids));
      }
    }
    TidemarkMetricRegistries.removePeers(localId, ids);
  }
}
