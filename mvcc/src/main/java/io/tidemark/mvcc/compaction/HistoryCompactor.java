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
  private final ManualCompactionScheduler reclaimer;
  private final CompactionBatchRunner slices;
  private final MvccLimits limits;
  private final Consumer<Throwable> faults;
  private final Thread thread;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final NavigableMap<Long, CompletableFuture<Void>> waiting = new TreeMap<>();

  @GuardedBy("lock")
  private long wanted;

  /** Why no more work is done: a failure, or the store was closed. Null while it runs. */
  @GuardedBy("lock")
  private @Nullable Throwable stopCause;

  private volatile CompactionState state;
  private long freedBytes;

  public HistoryCompactor(
      RocksDbBackend engine,
      MvccLimits limits,
      CompactionState state,
      String member,
      CompactionListener listener,
      Consumer<Throwable> faults) {
    this.reclaimer = new ManualCompactionScheduler(engine, member, faults);
    this.limits = limits;
    this.slices = new CompactionBatchRunner(engine, limits.sliceRows(), listener);
    this.state = state;
    this.faults = faults;
    this.thread = new Thread(this::run, "tidemark-" + member + "-sweep");
    this.thread.setDaemon(true);
  }

  public void start(long compactRevision) {
    compacted(compactRevision);
    thread.start();
    reclaimer.start();
  }

  public long takeRemovedVersions() {
    return slices.takeRemovedVersions();
  }

  public CompactionState state() {
    return state;
  }

  /** The compact revision is now {@code revision}. Thread: apply. */
  public void compacted(long revision) {
    synchronized (lock) {
      wanted = Math.max(wanted, revision);
      lock.notifyAll();
    }
  }

  /**
   * Completes on the sweep thread when everything up to {@code revision} is removed; fails if the
   * work fails or the store is closed first.
   */
  public CompletableFuture<Void> swept(long revision) {
    synchronized (lock) {
      if (state.swept() >= revision) {
        return CompletableFuture.completedFuture(null);
      }
      if (stopCause != null) {
        return CompletableFuture.failedFuture(stopCause);
      }
      return waiting.computeIfAbsent(revision, ignored -> new CompletableFuture<>()).copy();
    }
  }

  private void run() {
    try {
      while (awaitWork()) {
        runSlice();
        pauseBetweenSlices();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      faults.accept(e);
      stop(e);
    }
  }

  private boolean awaitWork() throws InterruptedException {
    synchronized (lock) {
      while (stopCause == null && !state.underWay() && wanted <= state.swept()) {
        lock.wait();
      }
      if (stopCause == null && !state.underWay()) {
        state = state.begin(wanted);
      }
      return stopCause == null;
    }
  }

  private void pauseBetweenSlices() throws InterruptedException {
    long start = System.nanoTime();
    long pause = limits.slicePause().toNanos();
    synchronized (lock) {
      long left = pause;
      while (stopCause == null && state.underWay() && left > 0) {
        TimeUnit.NANOSECONDS.timedWait(lock, left);
        left = pause - (System.nanoTime() - start);
      }
    }
  }

  private void runSlice() {
    CompactionState next = slices.run(state);
    List<CompletableFuture<Void>> finished;
    synchronized (lock) {
      state = next;
      Map<Long, CompletableFuture<Void>> reached = waiting.headMap(next.swept(), true);
      finished = new ArrayList<>(reached.values());
      reached.clear();
    }
    finished.forEach(future -> future.complete(null));
    freedBytes += slices.takeFreedBytes();
    if (!next.underWay() && freedBytes >= limits.reclaimBytes()) {
      reclaimer.reclaim(next.swept());
      freedBytes = 0;
    }
  }

  /** Stops after the slice that is running. Blocks for that. */
  @Override
  public void close() {
    stop(new CancellationException("the store was closed or replaced by a snapshot"));
    Threads.join(thread);
    reclaimer.close();
  }

  private void stop(Throwable cause) {
    List<CompletableFuture<Void>> abandoned;
    synchronized (lock) {
      if (stopCause == null) {
        stopCause = cause;
      }
      abandoned = new ArrayList<>(waiting.values());
      waiting.clear();
      lock.notifyAll();
    }
    abandoned.forEach(future -> future.completeExceptionally(cause));
  }
}
