package io.tidemark.raftcore.membership;

import io.tidemark.raftcore.concurrent.Futures;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * Finds out when a removed member may go: when the configuration is rid of it. Before that its vote
 * may be needed to remove it.
 *
 * <p>A member that was down when it was removed hears of it from nobody; when it has known no
 * leader for a while, it asks the others. Thread: one, given at construction; {@link
 * #outOfConfiguration} any.
 */
public final class SelfRemovalMonitor {
  /** Time for the last answers to reach their callers, as etcd takes it. */
  private static final long SHUTDOWN_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** What another member says of this one. */
  public enum RemovalStatus {
    /** It belongs to the cluster, or the other one can't tell. */
    MEMBER,
    /** It was removed, and is still in the configuration. */
    REMOVAL_PENDING,
    /** It was removed, and the configuration has done without it since. */
    REMOVED
  }

  private final long self;
  private final ReplicationGroup group;
  private final Supplier<List<Long>> peerIds;
  private final LongFunction<CompletableFuture<RemovalStatus>> fetchStatus;
  private final BooleanSupplier leaderless;
  private final long leaderlessTimeoutNanos;
  private final Executor executor;
  private final Runnable onRemoved;

  private volatile boolean outOfConfiguration;
  private volatile boolean removed;
  private long leaderlessSinceNanos = -1;
  private long lastPollNanos;
  private long outOfConfigurationNanos;
  private boolean notified;

  /** How a member asks and goes. */
  public record Dependencies(
      Supplier<List<Long>> peerIds,
      LongFunction<CompletableFuture<RemovalStatus>> fetchStatus,
      BooleanSupplier leaderless,
      Runnable onRemoved) {}

  /**
   * One that knows of nothing.
   *
   * @param leaderlessTimeoutNanos how long this member may know no leader before it asks
   * @param executor the one that owns this object
   */
  public SelfRemovalMonitor(
      long self,
      ReplicationGroup group,
      Dependencies dependencies,
      long leaderlessTimeoutNanos,
      Executor executor) {
    this.self = self;
    this.group = group;
    this.peerIds = dependencies.peerIds();
    this.fetchStatus = dependencies.fetchStatus();
    this.leaderless = dependencies.leaderless();
    this.onRemoved = dependencies.onRemoved();
    this.leaderlessTimeoutNanos = leaderlessTimeoutNanos;
    this.executor = executor;
    this.lastPollNanos = System.nanoTime();
  }

  /** This member's own table says that it was removed. Any thread. */
  public void markRemoved() {
    removed = true;
  }

  /** Whether this member was removed, as far as it knows. */
  public boolean isRemoved() {
    return removed;
  }

  /** Whether the configuration is rid of this member. */
  public boolean isOutOfConfiguration() {
    return outOfConfiguration;
  }

  /** Looks whether it is time to go. */
  public void tick() {
    long now = System.nanoTime();
    if (outOfConfiguration) {
      if (!notified && now - outOfConfigurationNanos >= SHUTDOWN_GRACE_NANOS) {
        notified = true;
        onRemoved.run();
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
      for (long peerId : peerIds.get()) {
        Futures.logFailure(fetchStatus.apply(peerId).thenAcceptAsync(this::onStatus, executor));
      }
    }
  }

  /**
   * The group was closed under this member. Completes with whether that is because it left. Thread:
   * the owner.
   */
  public CompletableFuture<Boolean> onGroupClosed() {
    if (removed) {
      executor.execute(this::markOutOfConfiguration);
      return CompletableFuture.completedFuture(true);
    }
    List<CompletableFuture<Void>> polls =
        peerIds.get().stream()
            .map(peerId -> fetchStatus.apply(peerId).thenAcceptAsync(this::onStatus, executor))
            .toList();
    return CompletableFuture.allOf(polls.toArray(CompletableFuture[]::new))
        .thenApply(
            all -> {
              if (removed) {
                markOutOfConfiguration();
              }
              return removed;
            });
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
    if (!leaderless.getAsBoolean()) {
      leaderlessSinceNanos = -1;
      return false;
    }
    if (leaderlessSinceNanos == -1) {
      leaderlessSinceNanos = now;
    }
    return now - leaderlessSinceNanos >= leaderlessTimeoutNanos;
  }
}
