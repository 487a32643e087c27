package io.tidemark.server.standby;

import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.member.propose.Proposals;
import io.tidemark.member.read.LinearizableReads;
import io.tidemark.member.read.ReadBarrierResult;
import io.tidemark.member.store.LocalStore;
import io.tidemark.raftcore.readindex.AppliedIndexTracker;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.standby.Standby;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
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
    throw RpcStatus.of(error).asRuntimeException();
  }

  /**
   * Returns a future that tells whether this member has reached a revision of the source in time,
   * or has been promoted.
   */
  CompletableFuture<Boolean> whenReached(long revision, Duration timeout) {
    CompletableFuture<Boolean> reached = new CompletableFuture<>();
    check(revision, reached, timeout.toNanos());
    return reached.completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void check(long revision, CompletableFuture<Boolean> reached, long timeoutNanos) {
    long index = applied.get();
    if (completeRevision() >= revision || !standby().isActive()) {
      reached.complete(true);
    } else if (!reached.isDone()) {
      applied.whenReached(index + 1, () -> check(revision, reached, timeoutNanos), timeoutNanos);
    }
  }

  /** Returns the revision that clients can read, or 0 while a snapshot is being loaded. */
  long completeRevision() {
    long revision = store.revision();
    return standby().isLoading() ? 0 : revision;
  }

  /** Blocks until this member has reached a revision of the source, as long as it advances. */
  void awaitRevision(long revision) {
    long sequence;
    do {
      sequence = standby().row().getSequence();
      if (await(whenReached(revision, PROGRESS_TIMEOUT))) {
        return;
      }
    } while (standby().row().getSequence() > sequence);
    throw new StandbyException(
        "the standby stays at revision %d, and the source is at %d; see `standby status`"
            .formatted(store.revision(), revision));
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
