package io.tidemark.member.membership;

import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicationGroup;
import java.util.concurrent.TimeUnit;

/**
 * Decides when a member that was removed may stop. It must keep running until it has left the Raft
 * configuration, because its vote may be needed to commit its own removal. The leader may not send
 * it the entries that say so, and it then learns of both from the responses to its probes.
 *
 * <p>{@link #tick} is confined to the timer thread; the other methods are thread-safe.
 */
final class SelfRemovalMonitor {
  /** Grace period for the last responses to reach their clients, as in etcd. */
  private static final long SHUTDOWN_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final long self;
  private final ReplicationGroup group;
  private final Runnable probePeers;
  private final Runnable onRemoved;

  private volatile boolean removed;
  private volatile boolean outOfConfiguration;
  private long stopAtNanos;
  private boolean timing;
  private boolean notified;

  /**
   * Creates a monitor.
   *
   * @param probePeers has the peers probed now; does not block
   * @param onRemoved called once, when the member may stop
   */
  SelfRemovalMonitor(long self, ReplicationGroup group, Runnable probePeers, Runnable onRemoved) {
    this.self = self;
    this.group = group;
    this.probePeers = probePeers;
    this.onRemoved = onRemoved;
  }

  /**
   * Records that a member table lists this member as removed.
   *
   * @param inConfiguration false if it is known to have left the Raft configuration too
   */
  void markRemoved(boolean inConfiguration) {
    removed = true;
    if (!inConfiguration) {
      outOfConfiguration = true;
    }
  }

  /** Returns whether this member's removal has been detected. */
  boolean isRemoved() {
    return removed;
  }

  /** Returns whether this member has left the Raft configuration. */
  boolean isOutOfConfiguration() {
    return outOfConfiguration;
  }

  /**
   * Handles Ratis closing the Raft group, and returns whether this member was removed. A leader
   * closes it once it has committed a configuration without itself.
   */
  boolean onGroupClosed() {
    if (removed || hasLeftConfiguration()) {
      markRemoved(false);
    }
    return removed;
  }

  /** A member that is joining has an empty configuration, which says nothing. */
  private boolean hasLeftConfiguration() {
    ConfState confState = group.confState();
    return confState.isStable() && !confState.voters().isEmpty() && !confState.contains(self);
  }

  /** Calls {@code onRemoved} once a removed member may stop. */
  void tick() {
    if (!removed || notified) {
      return;
    }
    if (hasLeftConfiguration()) {
      outOfConfiguration = true;
    }
    if (!outOfConfiguration) {
      probePeers.run();
    } else if (!timing) {
      timing = true;
      stopAtNanos = System.nanoTime() + SHUTDOWN_GRACE_NANOS;
    } else if (System.nanoTime() - stopAtNanos >= 0) {
      notified = true;
      onRemoved.run();
    }
  }
}
