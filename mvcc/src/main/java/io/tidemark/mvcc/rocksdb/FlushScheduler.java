package io.tidemark.mvcc.rocksdb;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.mvcc.model.MvccLimits;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Flushes the memtables in the background after a configured number of bytes or commands, which
 * bounds the Raft log replay after a restart. It also applies the rate limit that {@link
 * RateLimitController} computes, measures the {@link FileBoundaries}, and looks for failures of
 * RocksDB's own threads, once a second.
 *
 * <p>Thread-safe. Owns the thread {@code tidemark-<member>-flush}.
 */
public final class FlushScheduler implements AutoCloseable {
  private static final long RATE_UPDATE_INTERVAL_MILLIS = 1000;

  /**
   * The rate limit while flushes are behind. It is finite, because RocksDB still spends the tokens
   * granted at this rate after the rate is lowered.
   */
  private static final long BURST_BYTES_PER_SECOND = 2L << 30;

  /**
   * Flushes count as behind when the unflushed bytes reach this multiple of the flush threshold:
   * one flush is running and the next is already due.
   */
  private static final int BURST_THRESHOLD_FLUSHES = 2;

  private final RocksDbBackend backend;
  private final RateLimitController rateController;
  private final MvccLimits limits;
  private final Consumer<Throwable> failureHandler;
  private final Thread thread;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private long unflushedBytes;

  /** The bytes of writes that the running flushes are making durable. */
  @GuardedBy("lock")
  private long flushingBytes;

  @GuardedBy("lock")
  private long unflushedCommands;

  @GuardedBy("lock")
  private long completedFlushes;

  @GuardedBy("lock")
  private boolean stopped;

  @GuardedBy("lock")
  private long bytesSinceRateUpdate;

  private volatile double compactionPressure;
  private final AtomicBoolean enabledAutoCompaction = new AtomicBoolean();

  /** Confined to the flush thread. */
  private long lastRateUpdateNanos = System.nanoTime();

  public FlushScheduler(
      RocksDbBackend backend,
      MvccLimits limits,
      String memberName,
      Consumer<Throwable> failureHandler) {
    this.backend = backend;
    this.limits = limits;
    this.rateController = new RateLimitController(limits.backgroundBytesPerSecond());
    this.failureHandler = failureHandler;
    this.thread = DaemonThreads.create("tidemark-" + memberName + "-flush", this::run);
  }

  public void start() {
    backend.fileBoundaries().measure();
    updateRateLimit();
    thread.start();
  }

  /** Records a written batch. Never blocks. */
  public void recordWrite(long entryBytes, int entryCommands) {
    synchronized (lock) {
      boolean wasBehind = isBehind();
      unflushedBytes += entryBytes;
      bytesSinceRateUpdate += entryBytes;
      if (!wasBehind && isBehind()) {
        backend.setRateLimit(BURST_BYTES_PER_SECOND);
      }
      unflushedCommands += entryCommands;
      if (isFlushDue()) {
        lock.notifyAll();
      }
    }
  }

  /**
   * Flushes immediately, even if writes stall, and resets the byte and command counts. Blocks until
   * the flush is done.
   */
  public void flush() {
    flush(backend::flushAllowingStall);
  }

  /** Returns {@link RateLimitController#pressure}, as of about a second ago. Never blocks. */
  public double compactionPressure() {
    return compactionPressure;
  }

  /**
   * Blocks until the memtables have room for a write batch, or are empty. Their limit includes the
   * half on top for those that are being flushed; RocksDB alone would accept several times as much.
   *
   * @param batchBytes the size of the batch that is about to be written, or 0
   */
  public void awaitCapacity(long batchBytes) {
    synchronized (lock) {
      try {
        while (isFull(batchBytes) && flushingBytes > 0) {
          lock.wait();
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      if (!isFull(batchBytes)) {
        return;
      }
    }
    // No flush is running, because none is due, or the background thread has not started it.
    flush();
  }

  private void flush(Runnable flushAction) {
    long claimedBytes;
    synchronized (lock) {
      claimedBytes = unflushedBytes;
      flushingBytes += claimedBytes;
      unflushedBytes = 0;
      unflushedCommands = 0;
    }
    try {
      flushAction.run();
      throttleLongKeys();
    } finally {
      synchronized (lock) {
        flushingBytes -= claimedBytes;
        lock.notifyAll();
      }
    }
  }

  /** Keeps files with long keys from piling up, even during the replay at startup. */
  private void throttleLongKeys() {
    long maxBytes = limits.blockCacheBytes() / 16;
    backend.fileBoundaries().awaitLevel0Below(maxBytes);
    if (backend.fileBoundaries().longKeyBytes() > maxBytes
        && !enabledAutoCompaction.getAndSet(true)) {
      backend.enableAutoCompaction();
    }
  }

  /**
   * Returns whether twice the flush threshold is not yet on disk. The rate limit is then raised,
   * because RocksDB stalls writes when too much is unflushed. Running flushes count until they
   * complete, because a stalled writer could not raise the limit again.
   */
  @GuardedBy("lock")
  private boolean isBehind() {
    return (flushingBytes + unflushedBytes) / BURST_THRESHOLD_FLUSHES >= limits.flushBytes();
  }

  @GuardedBy("lock")
  private boolean isFull(long batchBytes) {
    long used = flushingBytes + unflushedBytes;
    // While a batch is written, it is in native memory twice.
    return used > 0 && (used + 2 * batchBytes) * 2 / 3 >= limits.memtablesTotalBytes();
  }

  @GuardedBy("lock")
  private boolean isFlushDue() {
    return unflushedBytes >= limits.flushBytes() || unflushedCommands >= limits.flushCommands();
  }

  /**
   * Visible for testing: blocks until the background thread has completed {@code count} flushes.
   */
  public void awaitFlushes(long count) throws InterruptedException {
    synchronized (lock) {
      while (completedFlushes < count) {
        lock.wait();
      }
    }
  }

  private void run() {
    try {
      while (awaitFlushDue()) {
        flush(backend::flush);
        synchronized (lock) {
          completedFlushes++;
          lock.notifyAll();
        }
      }
    } catch (RuntimeException | Error e) {
      failureHandler.accept(e);
    }
  }

  private boolean awaitFlushDue() {
    while (true) {
      boolean due;
      synchronized (lock) {
        try {
          if (!stopped && !isFlushDue()) {
            lock.wait(RATE_UPDATE_INTERVAL_MILLIS);
          }
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return false;
        }
        if (stopped) {
          return false;
        }
        due = isFlushDue();
      }
      backend.checkBackgroundErrors();
      backend.fileBoundaries().measure();
      updateRateLimit();
      if (due) {
        return true;
      }
    }
  }

  private void updateRateLimit() {
    long pendingCompactionBytes = backend.pendingCompactionBytes();
    long level0FileCount = backend.level0FileCount();
    // A manual compaction is optional work, so it does not throttle writes.
    double pressure =
        RateLimitController.pressure(
            level0FileCount, backend.pendingAutoCompactionBytes(), backend.volumeBytes());
    compactionPressure = pressure;
    long now = System.nanoTime();
    synchronized (lock) {
      double perSecond = bytesSinceRateUpdate * 1e9 / Math.max(1, now - lastRateUpdateNanos);
      long needed = rateController.nextRate(perSecond, pendingCompactionBytes, level0FileCount);
      // Throttling lowers the ingest rate, which must not slow down the compactions it waits for.
      long rate = pressure > 0 ? limits.backgroundBytesPerSecond() : needed;
      backend.setRateLimit(isBehind() ? BURST_BYTES_PER_SECOND : rate);
      bytesSinceRateUpdate = 0;
    }
    lastRateUpdateNanos = now;
  }

  /** Stops the thread and waits for the running flush to finish. */
  @Override
  public void close() {
    synchronized (lock) {
      stopped = true;
      lock.notifyAll();
    }
    Uninterruptibles.joinUninterruptibly(thread);
  }
}
