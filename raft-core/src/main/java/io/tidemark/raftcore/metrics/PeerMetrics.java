package io.tidemark.raftcore.metrics;

import io.tidemark.raftcore.config.FileDescriptorLimits;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the message bytes and failures between this member and each peer since startup. Byte
 * counts exclude HTTP/2 and TLS overhead. Thread-safe.
 */
public final class PeerMetrics {
  /**
   * Bounds the memory of inbound peer connections. A peer opens three, so this is ample for any
   * cluster.
   */
  private static final int MAX_CONNECTIONS = 128;

  private final Map<String, Peer> peers = new ConcurrentHashMap<>();
  private final LongAdder lateHeartbeats = new LongAdder();
  private final BucketHistogram snapshotFsyncSeconds = BucketHistogram.exponential(0.001, 2, 14);
  private final BucketHistogram snapshotSaveSeconds = BucketHistogram.exponential(0.1, 2, 10);

  private final ConnectionQuota connections =
      new ConnectionQuota(
          "peer", Math.min(MAX_CONNECTIONS, FileDescriptorLimits.ofProcess().peerConnections()));

  /** Returns the quota for inbound connections on the peer port. */
  public ConnectionQuota connectionQuota() {
    return connections;
  }

  /** The metrics of one peer. */
  public static final class Peer {
    private final LongAdder sent = new LongAdder();
    private final LongAdder received = new LongAdder();
    private final LongAdder sendFailures = new LongAdder();

    private final LongAdder receiveFailures = new LongAdder();
    private final LongAdder disconnects = new LongAdder();
    private final AtomicBoolean active = new AtomicBoolean();
    private final SnapshotTransferMetrics snapshotsSent = new SnapshotTransferMetrics();
    private final SnapshotTransferMetrics snapshotsReceived = new SnapshotTransferMetrics();

    private Peer() {}

    /** Records whether the peer is reachable, and returns whether that is a change. */
    public boolean setActive(boolean reachable) {
      boolean changed = active.getAndSet(reachable) != reachable;
      if (changed && !reachable) {
        disconnects.increment();
      }
      return changed;
    }

    /** Returns whether the last probe reached the peer. */
    public boolean isActive() {
      return active.get();
    }

    /** Returns how many times the peer became unreachable. */
    public long disconnects() {
      return disconnects.sum();
    }

    /** Records that an inbound Raft RPC from the peer failed. */
    public void recordReceiveFailure() {
      receiveFailures.increment();
    }

    public long receiveFailures() {
      return receiveFailures.sum();
    }

    public SnapshotTransferMetrics snapshotsSent() {
      return snapshotsSent;
    }

    public SnapshotTransferMetrics snapshotsReceived() {
      return snapshotsReceived;
    }

    public void recordSent(long bytes) {
      sent.add(bytes);
    }

    public void recordReceived(long bytes) {
      received.add(bytes);
    }

    /** Records that a request to the peer received no response. */
    public void recordSendFailure() {
      sendFailures.increment();
    }

    public long sentBytes() {
      return sent.sum();
    }

    public long receivedBytes() {
      return received.sum();
    }

    public long sendFailures() {
      return sendFailures.sum();
    }
  }

  /**
   * Returns the metrics of a peer, creating them on first use.
   *
   * @param id the Ratis peer ID, which is the member ID in hexadecimal
   */
  public Peer peer(String id) {
    Peer existing = peers.get(id);
    return existing != null ? existing : peers.computeIfAbsent(id, key -> new Peer());
  }

  /** Records that this leader sent a heartbeat more than two intervals after the previous one. */
  public void recordLateHeartbeat() {
    lateHeartbeats.increment();
  }

  public long lateHeartbeats() {
    return lateHeartbeats.sum();
  }

  /** Returns the histogram of the time to fsync each chunk of a received snapshot. */
  public BucketHistogram snapshotFsyncSeconds() {
    return snapshotFsyncSeconds;
  }

  /** Returns the histogram of the time to receive and save a snapshot from any peer. */
  public BucketHistogram snapshotSaveSeconds() {
    return snapshotSaveSeconds;
  }

  /** Returns the IDs of the peers that have metrics. */
  public Set<String> peerIds() {
    return Set.copyOf(peers.keySet());
  }
}
