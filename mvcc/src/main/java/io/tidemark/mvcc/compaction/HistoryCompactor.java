package io.tidemark.mvcc.compaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.Threads;
import io.tidemark.mvcc.schema.CompactionState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Removes in the background what compaction made unreadable, in slices, each one written with the
 * place where the next one goes on.
 *
 * <p>Owner of the sweep state and of thread {@code tidemark-<member>-sweep}. It only removes rows
 * that no revision at or above the compact revision can see, so it needs no coordination with the
 * apply thread, which never touches those.
 */
public final class HistoryCompactor implements AutoCloseable {
  private final ManualCompactionScheduler manualCompactions;
  private final CompactionBatchRunner batchRunner;
  private final MvccLimits limits;
  private final Consumer<Throwable> failureHandler;
  private final Thread thread;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final NavigableMap<Long, CompletableFuture<Void>> waiters = new TreeMap<>();

  @GuardedBy("lock")
  private long requestedRevision;

  /** Why no more work is done: a failure, or the store was closed. Null while it runs. */
  @GuardedBy("lock")
  private @Nullable Throwable stopCause;

  private volatile CompactionState state;
  private long freedBytes;

  public HistoryCompactor(
      RocksDbBackend backend,
      MvccLimits limits,
      CompactionState state,
      String memberName,
      CompactionListener listener,
      Consumer<Throwable> failureHandler) {
    this.manualCompactions = new ManualCompactionScheduler(backend, memberName, failureHandler);
    this.limits = limits;
    this.batchRunner = new CompactionBatchRunner(backend, limits.compactionBatchRows(), listener);
    this.state = state;
    this.failureHandler = failureHandler;
    this.thread = new Thread(this::run, "tidemark-" + memberName + "-sweep");
    this.thread.setDaemon(true);
  }

  public void start(long compactRevision) {
    schedule(compactRevision);
    thread.start();
    manualCompactions.start();
  }

  public long getAndResetRemovedVersions() {
    return batchRunner.getAndResetRemovedVersions();
  }

  public CompactionState state() {
    return state;
  }

  /** The compact revision is now {@code revision}. Thread: apply. */
  public void schedule(long revision) {
    synchronized (lock) {
      requestedRevision = Math.max(requestedRevision, revision);
      lock.notifyAll();
    }
  }

  /**
   * Completes on the sweep thread when everything up to {@code revision} is removed; fails if the
   * work fails or the store is closed first.
   */
  public CompletableFuture<Void> whenCompacted(long revision) {
    synchronized (lock) {
      if (state.finishedRevision() >= revision) {
        return CompletableFuture.completedFuture(null);
      }
      if (stopCause != null) {
        return CompletableFuture.failedFuture(stopCause);
      }
      return waiters.computeIfAbsent(revision, ignored -> new CompletableFuture<>()).copy();
    }
  }

  private void run() {
    try {
      while (awaitWork()) {
        runBatch();
        sleepBetweenBatches();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      failureHandler.accept(e);
      stop(e);
    }
  }

  private boolean awaitWork() throws InterruptedException {
    synchronized (lock) {
      while (stopCause == null
          && !state.isInProgress()
          && requestedRevision <= state.finishedRevision()) {
        lock.wait();
      }
      if (stopCause == null && !state.isInProgress()) {
        state = state.begin(requestedRevision);
      }
      return stopCause == null;
    }
  }

  private void sleepBetweenBatches() throws InterruptedException {
    long start = System.nanoTime();
    long sleepNanos = limits.compactionSleepInterval().toNanos();
    synchronized (lock) {
      long remainingNanos = sleepNanos;
      while (stopCause == null && state.isInProgress() && remainingNanos > 0) {
        TimeUnit.NANOSECONDS.timedWait(lock, remainingNanos);
        remainingNanos = sleepNanos - (System.nanoTime() - start);
      }
    }
  }

  private void runBatch() {
    CompactionState next = batchRunner.run(state);
    List<CompletableFuture<Void>> finished;
    synchronized (lock) {
      state = next;
      Map<Long, CompletableFuture<Void>> reached = waiters.headMap(next.finishedRevision(), true);
      finished = new ArrayList<>(reached.values());
      reached.clear();
    }
    finished.forEach(future -> future.complete(null));
    freedBytes += batchRunner.getAndResetFreedBytes();
    if (!next.isInProgress() && freedBytes >= limits.reclaimThresholdBytes()) {
      manualCompactions.schedule(next.finishedRevision());
      freedBytes = 0;
    }
  }

  /** Stops after the slice that is running. Blocks for that. */
  @Override
  public void close() {
    stop(new CancellationException("the store was closed or replaced by a snapshot"));
    Threads.joinUninterruptibly(thread);
    manualCompactions.close();
  }

  private void stop(Throwable cause) {
    List<CompletableFuture<Void>> abandoned;
    synchronized (lock) {
      if (stopCause == null) {
        stopCause = cause;
      }
      abandoned = new ArrayList<>(waiters.values());
      waiters.clear();
      lock.notifyAll();
    }
    abandoned.forEach(future -> future.completeExceptionally(cause));
  }
}
