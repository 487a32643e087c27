package io.tidemark.server.request;

import io.tidemark.api.concurrent.DaemonThreads;
import io.tidemark.api.memory.MemoryBudget;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The thread pools for reads from the store. Reads block on disk I/O, so they never run on an event
 * loop. Short reads, scans and the reads for lease keep-alives use separate pools, to avoid
 * head-of-line blocking.
 *
 * <p>Each queue is bounded by the number of reads. When a queue is full, the read is rejected with
 * {@link RejectedExecutionException}, which callers report as "too many requests".
 */
public final class ReadExecutors implements AutoCloseable {
  private static final int MAX_QUEUED_SHORT_READS = 20_000;
  private static final int MAX_QUEUED_SCANS = 2_000;

  /** Queue slots beyond each pool's limit, for the tasks of {@link #reservedScans}. */
  private static final int RESERVED_QUEUE_SLOTS = 64;

  private static final long SHUTDOWN_TIMEOUT_SECONDS = 2;

  private final BoundedExecutor shortReads;
  private final BoundedExecutor scans;
  private final BoundedExecutor oversizeReads;
  private final BoundedExecutor leaseRenewals;
  private final BoundedExecutor healthProbes;

  public ReadExecutors(String member) {
    int threads = MemoryBudget.Heap.current().readThreads();
    shortReads = newExecutor(threads, MAX_QUEUED_SHORT_READS, "tidemark-" + member + "-read-");
    scans = newExecutor(threads, MAX_QUEUED_SCANS, "tidemark-" + member + "-scan-");
    oversizeReads = newExecutor(1, MAX_QUEUED_SCANS, "tidemark-" + member + "-oversize-");
    leaseRenewals = newExecutor(1, MAX_QUEUED_SHORT_READS, "tidemark-" + member + "-renew-");
    healthProbes = newExecutor(1, MAX_QUEUED_SHORT_READS, "tidemark-" + member + "-probe-");
  }

  /** A task that performs several reads, each of which counts against the queue's limit. */
  record Batch(int reads, Runnable task) implements Runnable {
    @Override
    public void run() {
      task.run();
    }
  }

  private record BoundedExecutor(ThreadPoolExecutor pool, int maxQueued, AtomicInteger queued)
      implements Executor {
    @Override
    public void execute(Runnable task) {
      int reads = task instanceof Batch batch ? batch.reads() : 1;
      try {
        if (queued.addAndGet(reads) > maxQueued) {
          throw new RejectedExecutionException("read queue is full");
        }
        pool.execute(
            () -> {
              queued.addAndGet(-reads);
              task.run();
            });
      } catch (RejectedExecutionException e) {
        queued.addAndGet(-reads);
        throw e;
      }
    }
  }

  /** Returns the executor for reads of a small, bounded number of keys. */
  public Executor shortReads() {
    return shortReads;
  }

  /** Returns the executor for reads that may scan many keys. */
  public Executor scans() {
    return scans;
  }

  /**
   * Returns the single-threaded executor for responses so large that two may not fit in the heap.
   */
  public Executor oversizeReads() {
    return oversizeReads;
  }

  /** Returns the executor for the reads that authorize lease keep-alives. */
  public Executor leaseRenewals() {
    return leaseRenewals;
  }

  /** Returns the executor for health probes, which client reads must neither delay nor displace. */
  public Executor healthProbes() {
    return healthProbes;
  }

  /**
   * Returns the pool of {@link #scans} without its queue limit. The caller must keep at most a few
   * tasks queued.
   */
  public Executor reservedScans() {
    return scans.pool;
  }

  /** Drops queued reads and waits up to two seconds per pool for running reads. */
  @Override
  public void close() {
    List<BoundedExecutor> executors =
        List.of(shortReads, scans, oversizeReads, leaseRenewals, healthProbes);
    executors.forEach(executor -> executor.pool.shutdownNow());
    try {
      for (BoundedExecutor executor : executors) {
        executor.pool.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static BoundedExecutor newExecutor(int threads, int maxQueued, String name) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(maxQueued + RESERVED_QUEUE_SLOTS),
            DaemonThreads.numberedFactory(name));
    return new BoundedExecutor(pool, maxQueued, new AtomicInteger());
  }
}
