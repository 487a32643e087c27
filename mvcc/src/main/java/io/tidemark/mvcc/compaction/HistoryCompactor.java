package io.tidemark.mvcc.compaction;

import com.google.common.collect.TreeMultiset;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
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
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs physical compaction in the background; the counterpart of etcd's {@code scheduleCompaction}.
 * It deletes compacted versions in batches, and each batch stores its resume position atomically.
 * {@link CompactionBatchRunner} decides which versions are kept.
 *
 * <p>Thread-safe. Owns the {@link CompactionState} and the thread {@code
 * tidemark-<member>-compaction}. It deletes only rows that are invisible at and above the compact
 * revision. The apply thread never touches those rows, so the two need no coordination.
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

  /** The compact revisions that physical compaction must not pass, one for each hold. */
  @GuardedBy("lock")
  private final TreeMultiset<Long> holds = TreeMultiset.create();

  /** The failure or close that stopped the compactor, or null while it runs. */
  @GuardedBy("lock")
  private @Nullable Throwable stopCause;

  private volatile CompactionState state;

  /**
   * Those whom the compactor notifies of its progress.
   *
   * @param onBatchWritten receives the size of a batch; may block to apply backpressure
   */
  public record Callbacks(
      CompactionListener listener,
      RemovalListener pins,
      LongConsumer onBatchWritten,
      Consumer<Throwable> failureHandler) {}

  /** Creates a compactor that has yet to be started. */
  public HistoryCompactor(
      RocksDbBackend backend,
      MvccLimits limits,
      CompactionState state,
      LongSupplier logicalBytes,
      String memberName,
      Callbacks callbacks) {
    this.manualCompactions =
        new ManualCompactionScheduler(
            backend,
            limits.reclaimThresholdBytes(),
            logicalBytes,
            callbacks.pins(),
            callbacks.onBatchWritten(),
            memberName,
            callbacks.failureHandler());
    this.limits = limits;
    this.batchRunner =
        new CompactionBatchRunner(
            backend,
            limits.compactionBatchRows(),
            callbacks.listener(),
            (removed, bytes) -> {
              callbacks.pins().onRemoved(removed, 0);
              callbacks.onBatchWritten().accept(bytes);
            });
    this.state = state;
    this.failureHandler = callbacks.failureHandler();
    this.thread = DaemonThreads.create("tidemark-" + memberName + "-compaction", this::run);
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

  /** Schedules physical compaction up to {@code revision}. Called on the apply thread. */
  public void schedule(long revision) {
    synchronized (lock) {
      requestedRevision = Math.max(requestedRevision, revision);
      lock.notifyAll();
    }
  }

  /** Returns a revision that physical compaction will not pass until it is released. */
  public long hold() {
    synchronized (lock) {
      holds.add(requestedRevision);
      return requestedRevision;
    }
  }

  public void release(long heldRevision) {
    synchronized (lock) {
      if (holds.remove(heldRevision, 1) == 1 && heldRevision < requestedRevision) {
        lock.notifyAll();
      }
    }
  }

  @GuardedBy("lock")
  private long allowedRevision() {
    return holds.isEmpty() ? requestedRevision : holds.elementSet().first();
  }

  /**
   * Returns a future that completes on the compaction thread when physical compaction has reached
   * {@code revision}. It fails if the compaction fails or the store is closed first.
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
          && allowedRevision() <= state.finishedRevision()) {
        lock.wait();
      }
      if (stopCause == null && !state.isInProgress()) {
        state = state.begin(allowedRevision());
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
    if (!next.isInProgress()) {
      manualCompactions.onCompacted(batchRunner.getAndResetFreedBytes());
    }
  }

  /**
   * Returns a future that completes when physical compaction has reached {@code revision} and the
   * rows of {@code events} that it made obsolete have been deleted. Fails like {@link
   * #whenCompacted}.
   */
  public CompletableFuture<Void> defragment(long revision) {
    return whenCompacted(revision).thenCompose(compacted -> manualCompactions.collectGarbage());
  }

  /** See {@code MvccStore#setReclaimHandler}. */
  public void setReclaimHandler(Runnable handler) {
    manualCompactions.setReclaimHandler(handler);
  }

  static CancellationException closedException() {
    return new CancellationException("the store was closed or replaced by a snapshot");
  }

  /** Stops the compactor and waits for the running batch to finish. */
  @Override
  public void close() {
    stop(closedException());
    Uninterruptibles.joinUninterruptibly(thread);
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
