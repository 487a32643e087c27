package io.tidemark.server.standby;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.tidemarkpb.StandbyStatus;
import io.tidemark.common.concurrent.Futures;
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
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

  private final LocalCluster local;
  private final Source source;
  private final LagTracker lag = new LagTracker(System.nanoTime());
  private final Semaphore requested = new Semaphore(0);
  private volatile String error = "";
  private volatile @Nullable SourceConnection connection;

  /** Completed by the first read that has not started yet; null if nobody waits for it. */
  @GuardedBy("this")
  private @Nullable CompletableFuture<Optional<Status>> next;

  SourceMonitor(LocalCluster local, Source source) {
    this.local = local;
    this.source = source;
  }

  /**
   * Returns a future that is empty once this member has all that the source had acknowledged before
   * this call, or else has the error.
   */
  synchronized CompletableFuture<Optional<Status>> readBarrier() {
    if (!local.standby().isActive()) {
      return CompletableFuture.completedFuture(Optional.empty());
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
      return failure(error);
    }
    try {
      boolean settled =
          current.leases(List.of(id)).getFirst().getTTL() == 0
              || LocalCluster.await(local.when(arrived, READ_TIMEOUT));
      return settled ? Optional.empty() : failure("it lags too far");
    } catch (StatusRuntimeException e) {
      return failure(StandbyException.describe(e));
    }
  }

  /** Returns a status with the lag, and with the error if the source does not respond. */
  StandbyStatus.Builder status() {
    return lag.status(local.completeRevision(), System.nanoTime()).setError(error);
  }

  @Override
  public void run() {
    try {
      while (local.standby().isActive()) {
        sample(takeWaiting());
        var unused = requested.tryAcquire(INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
      }
      takeWaiting().complete(Optional.empty());
    } catch (InterruptedException closed) {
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

  private void sample(CompletableFuture<Optional<Status>> barrier) throws InterruptedException {
    try {
      long revision = readRevision();
      lag.onSample(revision, local.completeRevision(), System.nanoTime());
      error = "";
      if (!barrier.isDone()) {
        Futures.logFailure(
            local
                .whenReached(revision, READ_TIMEOUT)
                .thenAccept(reached ->
                    barrier.complete(reached ? Optional.empty() : failure("it lags too far"))));
      }
    } catch (IOException | RuntimeException e) {
      disconnect();
      lag.onFailure();
      error = StandbyException.describe(e);
      barrier.complete(failure(error));
      local.pause(PAUSE_AFTER_FAILURE);
    }
  }

  private long readRevision() throws IOException {
    local.requireNoObstacle();
    SourceConnection current = connection;
    if (current != null) {
      try {
        return current.revision();
      } catch (StatusRuntimeException e) {
        disconnect(); // another member may respond
      }
    }
    current = source.connect();
    connection = current;
    return current.revision();
  }

  private Optional<Status> failure(String cause) {
    return local.standby().isActive()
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
