package io.tidemark.server.standby;

import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.read.LinearizableReads;
import io.tidemark.member.read.ReadBarrierResult;
import io.tidemark.member.store.LocalStore;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.standby.Standby;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * The standby's own cluster, as this member sees it. Thread-safe.
 *
 * @param maxEventBytes the size of the largest change that fits into an entry
 */
record LocalCluster(
    LocalStore store,
    Proposals proposals,
    LinearizableReads reads,
    AppliedIndexTracker applied,
    BooleanSupplier leads,
    int maxEventBytes) {
  private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(10);

  Standby standby() {
    return store.standby();
  }

  /** Returns why the standby does not follow its source, unless that is the source's fault. */
  Optional<String> obstacle() {
    return alarm()
        .or(() -> Optional.of(standby().row().getHaltReason()).filter(text -> !text.isEmpty()));
  }

  private Optional<String> alarm() {
    return store.alarms().isActive(AlarmType.CORRUPT)
        ? Optional.of(
            "the standby itself has a CORRUPT alarm; if that is the fence of a rehearsal, run `alarm disarm` on the standby")
        : Optional.empty();
  }

  /** Throws the {@link #obstacle}, if there is one. */
  void requireNoObstacle() {
    obstacle().ifPresent(LocalCluster::refuse);
  }

  void requireNoAlarm() {
    alarm().ifPresent(LocalCluster::refuse);
  }

  private static void refuse(String reason) {
    throw new StandbyException(reason);
  }

  /** Proposes a command. The future fails unless the command has succeeded. */
  CompletableFuture<?> submit(StandbyCommand.Builder command) {
    return proposals
        .propose(Command.of(m -> m.setStandby(command)))
        .thenAccept(result -> result.failure().ifPresent(LocalCluster::fail));
  }

  /** Blocks until a command has succeeded. */
  void propose(StandbyCommand.Builder command) {
    await(submit(command));
  }

  /** Blocks until this member has applied all committed entries. */
  void catchUp() {
    if (await(reads.readBarrier()) instanceof ReadBarrierResult.Failed(EtcdError error)) {
      fail(error);
    }
  }

  private static void fail(EtcdError error) {
    throw Status.UNAVAILABLE
        .withDescription("in the standby: " + error.message())
        .asRuntimeException();
  }

  /**
   * Returns a future that tells whether this member has reached a revision of the source in time,
   * or has been promoted.
   */
  CompletableFuture<Boolean> whenReached(long revision, Duration timeout) {
    return when(() -> hasReached(revision), timeout);
  }

  private boolean hasReached(long revision) {
    return completeRevision() >= revision || !standby().isActive();
  }

  /** Blocks for a time, or until an applied entry has made a condition true. */
  void pause(Duration time, BooleanSupplier until) throws InterruptedException {
    CountDownLatch ended = new CountDownLatch(1);
    Futures.logFailure(when(until, time).thenRun(ended::countDown));
    ended.await();
  }

  /** Blocks for a time, or until the promotion. */
  void pause(Duration time) throws InterruptedException {
    pause(time, () -> !standby().isActive());
  }

  /** Returns a future that tells whether an applied entry has made a condition true in time. */
  CompletableFuture<Boolean> when(BooleanSupplier condition, Duration timeout) {
    CompletableFuture<Boolean> met = new CompletableFuture<>();
    check(condition, met, timeout.toNanos());
    return met.completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void check(BooleanSupplier condition, CompletableFuture<Boolean> met, long timeoutNanos) {
    long index = applied.get();
    if (condition.getAsBoolean()) {
      met.complete(true);
    } else if (!met.isDone()) {
      applied.whenReached(index + 1, () -> check(condition, met, timeoutNanos), timeoutNanos);
    }
  }

  /** Returns the revision that clients can read, or 0 while a snapshot is being loaded. */
  long completeRevision() {
    long revision = store.revision();
    return standby().isLoading() ? 0 : revision;
  }

  /** Blocks until this member has reached a revision of the source, as long as it advances. */
  void awaitRevision(long revision) {
    if (!awaitWhileAdvancing(() -> hasReached(revision))) {
      throw new StandbyException(
          "the standby stays at revision %d, and the source is at %d; see `standby status`"
              .formatted(store.revision(), revision));
    }
  }

  /** Blocks while a load advances, and returns whether the store is complete. */
  boolean awaitEndOfLoad() {
    return awaitWhileAdvancing(() -> !standby().isLoading() || standby().isHalted())
        && !standby().isLoading();
  }

  private boolean awaitWhileAdvancing(BooleanSupplier condition) {
    long sequence;
    do {
      sequence = standby().row().getSequence();
      if (await(when(condition, PROGRESS_TIMEOUT))) {
        return true;
      }
    } while (standby().row().getSequence() > sequence);
    return false;
  }

  /** Blocks for a result. An interrupt cancels the wait, and stays set. */
  static <T> T await(Future<T> future) {
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : Status.fromThrowable(e).asRuntimeException();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asRuntimeException();
    }
  }
}
