package io.tidemark.raftcore.metrics;

import io.tidemark.raftcore.config.FileDescriptorLimits;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;

/**
 * Bytes of messages between this member and each of the others, and what didn't get through; since
 * the start. Without what HTTP/2 and TLS add. Thread-safe.
 */
public final class PeerMetrics {
  /** Bounds their memory. A peer opens three connections, so this is ample for any cluster. */
  private static final int MAX_CONNECTIONS = 128;

  private final Map<String, Peer> peers = new ConcurrentHashMap<>();
  private final LongAdder lateHeartbeats = new LongAdder();
  private final BucketHistogram snapshotFsyncSeconds = BucketHistogram.exponential(0.001, 2, 14);
  private final BucketHistogram snapshotSaveSeconds = BucketHistogram.exponential(0.1, 2, 10);

  private final ConnectionQuota connections =
      new ConnectionQuota(
          "peer", Math.min(MAX_CONNECTIONS, FileDescriptorLimits.ofProcess().peerConnections()));

  /** The quota of the connections that the peer port accepts. */
  public ConnectionQuota connectionQuota() {
    return connections;
  }

  /** What went to and came from one member. */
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

    /** Whether the last probe reached the peer. */
    public boolean isActive() {
      return active.get();
    }

    /** How often the peer became unreachable. */
    public long disconnects() {
      return disconnects.sum();
    }

    /** A Raft RPC from the peer broke off. */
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

    /** A message of so many bytes goes there. */
    public void recordSent(long bytes) {
      sent.add(bytes);
    }

    /** A message of so many bytes came from there. */
    public void recordReceived(long bytes) {
      received.add(bytes);
    }

    /** A message got no answer. */
    public void recordSendFailure() {
      sendFailures.increment();
    }

    /** Bytes sent there. */
    public long sentBytes() {
      return sent.sum();
    }

    /** Bytes received from there. */
    public long receivedBytes() {
      return received.sum();
    }

    /** Messages without an answer. */
    public long sendFailures() {
      return sendFailures.sum();
    }
  }

  /** The counters of a member, by its Ratis id, which is its id in hexadecimal digits. */
  public Peer peer(String id) {
    Peer existing = peers.get(id);
    return existing != null ? existing : peers.computeIfAbsent(id, key -> new Peer());
  }

  /**
   * This member, as the leader, sent a heartbeat more than two intervals after the previous one.
   */
  public void recordLateHeartbeat() {
    lateHeartbeats.increment();
  }

  public long lateHeartbeats() {
    return lateHeartbeats.sum();
  }

  /** Time to fsync each chunk of a received snapshot. */
  public BucketHistogram snapshotFsyncSeconds() {
    return snapshotFsyncSeconds;
  }

  /** Time to receive and save a snapshot, from any peer. */
  public BucketHistogram snapshotSaveSeconds() {
    return snapshotSaveSeconds;
  }

  /** The members that there was anything with. */
  public Set<String> peerIds() {
    return Set.copyOf(peers.keySet());
  }
}
