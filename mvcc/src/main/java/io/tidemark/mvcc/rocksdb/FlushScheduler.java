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
  private static final long PACE_MILLIS = 1000;

  /** Not without end: what the engine was allowed once, it spends at any later pace. */
  private static final long HURRIED_BYTES_PER_SECOND = 2L << 30;

  /** Of what makes a flush due: one that is being flushed, and the next one whole. */
  private static final int HURRYING_PORTIONS = 2;

  private final RocksDbBackend engine;
  private final RateLimitController pace;
  private final MvccLimits limits;
  private final Consumer<Throwable> faults;
  private final Thread thread;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private long bytes;

  /** What the flushes that are running have taken on. */
  @GuardedBy("lock")
  private long flushingBytes;

  @GuardedBy("lock")
  private long commands;

  @GuardedBy("lock")
  private long finished;

  @GuardedBy("lock")
  private boolean stopped;

  @GuardedBy("lock")
  private long bytesSincePaced;

  /** Own thread. */
  private long pacedNanos = System.nanoTime();

  public FlushScheduler(
      RocksDbBackend engine, MvccLimits limits, String member, Consumer<Throwable> faults) {
    this.engine = engine;
    this.limits = limits;
    this.pace = new RateLimitController(limits.backgroundBytesPerSecond());
    this.faults = faults;
    this.thread = new Thread(this::run, "tidemark-" + member + "-flush");
    this.thread.setDaemon(true);
  }

  public void start() {
    keepPace();
    thread.start();
  }

  /** Accounts for a written entry. Thread: apply; never blocks. */
  public void written(long entryBytes, int entryCommands) {
    synchronized (lock) {
      boolean hurried = behind();
      bytes += entryBytes;
      bytesSincePaced += entryBytes;
      if (!hurried && behind()) {
        engine.pace(HURRIED_BYTES_PER_SECOND);
      }
      commands += entryCommands;
      if (due()) {
        lock.notifyAll();
      }
    }
  }

  /** Flushes now, for somebody who waits, and counting starts anew. Any thread; blocks. */
  public void flush() {
    flush(engine::flushUrgently);
  }

  private void flush(Runnable how) {
    long taken;
    synchronized (lock) {
      taken = bytes;
      flushingBytes += taken;
      bytes = 0;
      commands = 0;
    }
    try {
      how.run();
    } finally {
      synchronized (lock) {
        flushingBytes -= taken;
      }
    }
  }

  /**
   * Whether no pace holds, since the engine stops writes when it has too much unflushed. A stopped
   * writer can't ask again, so this stays true until a flush has ended.
   */
  @GuardedBy("lock")
  private boolean behind() {
    return (flushingBytes + bytes) / HURRYING_PORTIONS >= limits.flushBytes();
  }

  @GuardedBy("lock")
  private boolean due() {
    return bytes >= limits.flushBytes() || commands >= limits.flushCommands();
  }

  /** For tests: blocks until this loop has finished so many flushes. */
  public void awaitFlushes(long count) throws InterruptedException {
    synchronized (lock) {
      while (finished < count) {
        lock.wait();
      }
    }
  }

  private void run() {
    try {
      while (awaitDue()) {
        flush(engine::flush);
        synchronized (lock) {
          finished++;
          lock.notifyAll();
        }
      }
    } catch (RuntimeException | Error e) {
      faults.accept(e);
    }
  }

  private boolean awaitDue() {
    while (true) {
      boolean due;
      synchronized (lock) {
        try {
          if (!stopped && !due()) {
            lock.wait(PACE_MILLIS);
          }
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          return false;
        }
        if (stopped) {
          return false;
        }
        due = due();
      }
      keepPace();
      if (due) {
        return true;
      }
    }
  }

  private void keepPace() {
    long owedBytes = engine.owedBytes();
    long unmergedFiles = engine.unmergedFiles();
    long now = System.nanoTime();
    synchronized (lock) {
      double perSecond = bytesSincePaced * 1e9 / Math.max(1, now - pacedNanos);
      long needed = pace.next(perSecond, owedBytes, unmergedFiles);
      engine.pace(behind() ? HURRIED_BYTES_PER_SECOND : needed);
      bytesSincePaced = 0;
    }
    pacedNanos = now;
  }

  /** Stops after the flush that is running. Blocks for that. */
  @Override
  public void close() {
    synchronized (lock) {
      stopped = true;
      lock.notifyAll();
    }
    Threads.join(thread);
  }
}
