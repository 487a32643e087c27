package io.tidemark.standby;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.tidemarkpb.StandbyStatus;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.standby.cluster.Source;
import io.tidemark.standby.cluster.SourceConnection;
import io.tidemark.standby.cluster.SourceConnector;
import io.tidemark.standby.cluster.StandbyException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the source's revision for this member: periodically for its lag, and at once for its
 * linearizable reads. Those that wait together share one read. Thread-safe; only {@link #run}
 * blocks.
 */
final class SourceMonitor implements Runnable {
  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(100);
  private static final Duration PAUSE_AFTER_REFUSAL = Duration.ofSeconds(2);

  private final MemberCluster local;
  private final SourceConnector connector;
  private final LagTracker lag = new LagTracker(System.nanoTime());
  private final Semaphore requested = new Semaphore(0);
  private volatile LeaderTask.@Nullable Failure failure;
  private volatile @Nullable SourceConnection connection;

  /** Completed by the first read that has not started yet; null if nobody waits for it. */
  @GuardedBy("this")
  private @Nullable CompletableFuture<Optional<Status>> next;

  SourceMonitor(MemberCluster local, Source source) {
    this.local = local;
    this.connector = new SourceConnector(source, local);
  }

  /**
   * Returns a future that is empty once this member has all that the source had acknowledged before
   * this call, or else has the error.
   */
  synchronized CompletableFuture<Optional<Status>> readBarrier() {
    if (!local.isActive()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    if (local.store().completeRevision() == 0) {
      return CompletableFuture.completedFuture(
          Optional.of(Status.UNAVAILABLE.withDescription(EtcdError.STANDBY_LOADING.message())));
    }
    if (next == null) {
      next = new CompletableFuture<>();
      requested.release();
    }
    return next;
  }

  /**
   * Like {@link #readBarrier}, for a lease, which must not be reported as ended before it has
   * arrived. The future is empty once this member has it, or if the source lacks it too.
   */
  CompletableFuture<Optional<Status>> leaseBarrier(long id) {
    return CompletableFuture.supplyAsync(() -> awaitLease(id), Thread.ofVirtual()::start);
  }

  private Optional<Status> awaitLease(long id) {
    BooleanSupplier arrived = () -> local.store().leases().find(id) != null;
    if (arrived.getAsBoolean()) {
      return Optional.empty();
    }
    SourceConnection current = connection;
    if (current == null) {
      return unavailable("it has no connection to its source");
    }
    try {
      boolean settled =
          current.leases(List.of(id)).getFirst().getTTL() == 0
              || local.await(arrived, LeaderTasks.MAX_LAG);
      return settled ? Optional.empty() : unavailable("it lags too far");
    } catch (StatusRuntimeException e) {
      return unavailable(StandbyException.describe(e));
    }
  }

  /** Returns a status with the lag, and with the error if the source does not respond. */
  StandbyStatus status() {
    LeaderTask.Failure last = failure;
    return lag.status(local.store().completeRevision(), System.nanoTime())
        .setState(last == null ? "" : last.isOutage() ? "disconnected" : "failing")
        .setError(last == null ? "" : last.text())
        .build();
  }

  @Override
  public void run() {
    try {
      while (local.isActive()) {
        sample(takeWaiting());
        var unused = requested.tryAcquire(INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
      }
      takeWaiting().complete(Optional.empty());
    } catch (InterruptedException | StatusRuntimeException closed) {
      Thread.currentThread().interrupt();
    } finally {
      disconnect();
    }
  }

  private synchronized CompletableFuture<Optional<Status>> takeWaiting() {
    CompletableFuture<Optional<Status>> waiting = next;
    next = null;
    requested.drainPermits();
    return waiting == null ? CompletableFuture.completedFuture(Optional.empty()) : waiting;
  }

  private void sample(CompletableFuture<Optional<Status>> barrier) {
    try {
      long revision = readRevision();
      lag.onSample(revision, local.store().completeRevision(), System.nanoTime());
      failure = null;
      if (!barrier.isDone()) {
        Futures.logFailure(
            local
                .when(() -> local.hasReached(revision), LeaderTasks.MAX_LAG)
                .thenAccept(reached ->
                    barrier.complete(reached ? Optional.empty() : unavailable("it lags too far"))));
      }
    } catch (IOException | RuntimeException e) {
      disconnect();
      lag.onFailure();
      String cause = StandbyException.describe(e);
      boolean isOutage = StandbyException.isOutage(e);
      failure =
          new LeaderTask.Failure(
              isOutage
                  ? "the source does not respond ("
                      + cause
                      + "); if it is lost for all members, take over with `standby promote --force`"
                  : cause,
              isOutage);
      barrier.complete(unavailable(cause));
      // Each new connection costs the source a login.
      boolean isRefused = !isOutage && local.obstacle().isEmpty();
      var unused =
          local.await(
              () -> !local.isActive(), isRefused ? PAUSE_AFTER_REFUSAL : PAUSE_AFTER_FAILURE);
    }
  }

  private long readRevision() throws IOException {
    local.obstacle().ifPresent(StandbyException::refuse);
    SourceConnection current = connection;
    if (current != null) {
      try {
        return current.revision();
      } catch (StatusRuntimeException | StandbyException e) {
        disconnect(); // another member may respond
      }
    }
    current = connector.connect();
    connection = current;
    return current.revision();
  }

  private Optional<Status> unavailable(String cause) {
    return local.isActive()
        ? Optional.of(
            Status.UNAVAILABLE.withDescription(
                "etcdserver: this standby cannot serve a linearizable read: " + cause))
        : Optional.empty();
  }

  private void disconnect() {
    SourceConnection current = connection;
    if (current != null) {
      current.close();
      connection = null;
    }
  }
}
