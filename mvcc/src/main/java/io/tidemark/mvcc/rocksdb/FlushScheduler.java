package io.tidemark.mvcc.rocksdb;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.mvcc.model.MvccLimits;
import java.util.function.Consumer;

/**
 * Flushes the engine in the background after so many bytes or commands, so that a restart never has
 * much to replay, and keeps it at its {@link RateLimitController}. Owner of thread {@code
 * tidemark-<member>-flush}.
 */
public final class FlushScheduler implements AutoCloseable {
  private static final long RATE_UPDATE_INTERVAL_MILLIS = 1000;

  /** Not without end: what the engine was allowed once, it spends at any later pace. */
  private static final long BURST_BYTES_PER_SECOND = 2L << 30;

  /** Of what makes a flush due: one that is being flushed, and the next one whole. */
  private static final int BURST_THRESHOLD_FLUSHES = 2;

  private final RocksDbBackend backend;
  private final RateLimitController rateController;
  private final MvccLimits limits;
  private final Consumer<Throwable> failureHandler;
  private final Thread thread;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private long unflushedBytes;

  /** What the flushes that are running have taken on. */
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

  /** Own thread. */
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
    this.thread = new Thread(this::run, "tidemark-" + memberName + "-flush");
    this.thread.setDaemon(true);
  }

  public void start() {
    updateRateLimit();
    thread.start();
  }

  /** Accounts for a written entry. Thread: apply; never blocks. */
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

  /** Flushes now, for somebody who waits, and counting starts anew. Any thread; blocks. */
  public void flush() {
    flush(backend::flushAllowingStall);
  }

  /** Backpressure for a bulk writer: blocks while the flushes are behind. */
  public void flushIfBehind() {
    synchronized (lock) {
      try {
        while (isBehind() && flushingBytes > 0) {
          lock.wait();
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      if (!isBehind()) {
        return;
      }
    }
    flush(); // The background thread has not started, or has failed.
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
    } finally {
      synchronized (lock) {
        flushingBytes -= claimedBytes;
        lock.notifyAll();
      }
    }
  }

  /**
   * Whether no pace holds, since the engine stops writes when it has too much unflushed. A stopped
   * writer can't ask again, so this stays true until a flush has ended.
   */
  @GuardedBy("lock")
  private boolean isBehind() {
    return (flushingBytes + unflushedBytes) / BURST_THRESHOLD_FLUSHES >= limits.flushBytes();
  }

  @GuardedBy("lock")
  private boolean isFlushDue() {
    return unflushedBytes >= limits.flushBytes() || unflushedCommands >= limits.flushCommands();
  }

  /** For tests: blocks until this loop has finished so many flushes. */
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
      updateRateLimit();
      if (due) {
        return true;
      }
    }
  }

  private void updateRateLimit() {
    long pendingCompactionBytes = backend.pendingCompactionBytes();
    long level0FileCount = backend.level0FileCount();
    long now = System.nanoTime();
    synchronized (lock) {
      double perSecond = bytesSinceRateUpdate * 1e9 / Math.max(1, now - lastRateUpdateNanos);
      long needed = rateController.nextRate(perSecond, pendingCompactionBytes, level0FileCount);
      backend.setRateLimit(isBehind() ? BURST_BYTES_PER_SECOND : needed);
      bytesSinceRateUpdate = 0;
    }
    lastRateUpdateNanos = now;
  }

  /** Stops after the flush that is running. Blocks for that. */
  @Override
  public void close() {
    synchronized (lock) {
      stopped = true;
      lock.notifyAll();
    }
    Threads.joinUninterruptibly(thread);
  }
}
