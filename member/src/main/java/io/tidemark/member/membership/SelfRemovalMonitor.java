package io.tidemark.member.membership;

import io.tidemark.common.concurrent.Futures;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicationGroup;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Detects that this member was removed and decides when it may stop. It must keep running until it
 * has left the Raft configuration, because its vote may be needed to commit its own removal.
 *
 * <p>A member that was down when it was removed receives no notification, so a member that has had
 * no leader for a while polls its peers.
 *
 * <p>Confined to the executor given at construction, except for {@link #markRemoved}, {@link
 * #isRemoved} and {@link #isOutOfConfiguration}.
 */
final class SelfRemovalMonitor {
  /** Grace period for the last responses to reach their clients, as in etcd. */
  private static final long SHUTDOWN_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** This member's status as reported by a peer. */
  enum RemovalStatus {
    /** This member belongs to the cluster, or the peer could not provide its status. */
    MEMBER,
    /** This member was removed from the member table but is still in the Raft configuration. */
    REMOVAL_PENDING,
    /** This member was removed from both the member table and the Raft configuration. */
    REMOVED
  }

  private final long self;
  private final ReplicationGroup group;
  private final Dependencies dependencies;
  private final long leaderlessTimeoutNanos;
  private final Executor executor;

  private volatile boolean outOfConfiguration;
  private volatile boolean removed;
  private long leaderlessSinceNanos = -1;
  private long lastPollNanos;
  private long outOfConfigurationNanos;
  private boolean notified;

  /** The callbacks through which the monitor polls peers and shuts the local member down. */
  record Dependencies(
      Supplier<List<Long>> peerIds,
      LongFunction<CompletableFuture<RemovalStatus>> fetchStatus,
      BooleanSupplier leaderless,
      Runnable onRemoved) {}

  /**
   * Creates a monitor.
   *
   * @param leaderlessTimeoutNanos how long this member may be without a leader before it polls its
   *     peers
   * @param executor the single thread to which the monitor is confined
   */
  SelfRemovalMonitor(
      long self,
      ReplicationGroup group,
      Dependencies dependencies,
      long leaderlessTimeoutNanos,
      Executor executor) {
    this.self = self;
    this.group = group;
    this.dependencies = dependencies;
    this.leaderlessTimeoutNanos = leaderlessTimeoutNanos;
    this.executor = executor;
    this.lastPollNanos = System.nanoTime();
  }

  /**
   * Records that the local member table lists this member as removed. May be called from any
   * thread.
   */
  void markRemoved() {
    removed = true;
  }

  /** Returns whether this member's removal has been detected. */
  boolean isRemoved() {
    return removed;
  }

  /** Returns whether {@link #tick} has anything to do or to time. */
  boolean needsTick() {
    return removed || leaderlessSinceNanos != -1 || dependencies.leaderless.getAsBoolean();
  }

  /** Returns whether this member has left the Raft configuration. */
  boolean isOutOfConfiguration() {
    return outOfConfiguration;
  }

  /**
   * Checks the removal status, polling peers if necessary, and calls {@code onRemoved} once this
   * member may stop.
   */
  void tick() {
    long now = System.nanoTime();
    if (outOfConfiguration) {
      if (!notified && now - outOfConfigurationNanos >= SHUTDOWN_GRACE_NANOS) {
        notified = true;
        dependencies.onRemoved.run();
      }
      return;
    }
    if (removed) {
      ConfState confState = group.confState();
      if (confState.isStable() && !confState.contains(self)) {
        markOutOfConfiguration();
        return;
      }
    }
    if ((removed || isLeaderlessTooLong(now)) && now - lastPollNanos >= POLL_INTERVAL_NANOS) {
      lastPollNanos = now;
      pollPeers().forEach(Futures::logFailure);
    }
  }

  /**
   * Handles Ratis closing the Raft group. The future completes with true if this member was
   * removed. Must be called on the monitor's executor.
   */
  CompletableFuture<Boolean> onGroupClosed() {
    if (removed) {
      executor.execute(this::markOutOfConfiguration);
      return CompletableFuture.completedFuture(true);
    }
    return CompletableFuture.allOf(pollPeers().toArray(CompletableFuture[]::new))
        .thenApply(
            all -> {
              if (removed) {
                markOutOfConfiguration();
              }
              return removed;
            });
  }

  private List<CompletableFuture<Void>> pollPeers() {
    return dependencies.peerIds.get().stream()
        .map(id -> dependencies.fetchStatus.apply(id).thenAcceptAsync(this::onStatus, executor))
        .toList();
  }

  private void onStatus(RemovalStatus status) {
    if (status != RemovalStatus.MEMBER) {
      removed = true;
    }
    if (status == RemovalStatus.REMOVED) {
      markOutOfConfiguration();
    }
  }

  private void markOutOfConfiguration() {
    if (!outOfConfiguration) {
      outOfConfiguration = true;
      outOfConfigurationNanos = System.nanoTime();
    }
  }

  private boolean isLeaderlessTooLong(long now) {
    if (!dependencies.leaderless.getAsBoolean()) {
      leaderlessSinceNanos = -1;
      return false;
    }
    if (leaderlessSinceNanos == -1) {
      leaderlessSinceNanos = now;
    }
    return now - leaderlessSinceNanos >= leaderlessTimeoutNanos;
  }
}
