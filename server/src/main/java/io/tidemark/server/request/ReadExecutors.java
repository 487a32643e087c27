package io.tidemark.server.request;

import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads that read from the store. Reads block on disk, so they never run on an event loop.
 * Long ones have a lane of their own, so that short ones don't wait behind them; and so have those
 * that renewals of leases need, which wait behind neither.
 *
 * <p>The queues are bounded by count; when one is full the read is refused with {@link
 * RejectedExecutionException}, which callers report as "too many requests". Reads that come at the
 * same moment may exceed the bound by a few.
 */
public final class ReadExecutors implements AutoCloseable {
  private static final int MAX_QUEUED_SHORT_READS = 20_000;
  private static final int MAX_QUEUED_SCANS = 2_000;

  /** Places for {@link #reservedScans}, and for reads that come at the same moment. */
  private static final int RESERVED_QUEUE_SLOTS = 64;

  private static final long SHUTDOWN_TIMEOUT_SECONDS = 2;

  private final BoundedExecutor shortReads;
  private final BoundedExecutor scans;
  private final BoundedExecutor oversizeReads;
  private final BoundedExecutor leaseRenewals;
  private final BoundedExecutor healthProbes;

  public ReadExecutors(String member) {
    int threads = Math.max(2, Runtime.getRuntime().availableProcessors() / 2);
    shortReads = newExecutor(threads, MAX_QUEUED_SHORT_READS, "tidemark-" + member + "-read-");
    scans = newExecutor(threads, MAX_QUEUED_SCANS, "tidemark-" + member + "-scan-");
    oversizeReads = newExecutor(1, MAX_QUEUED_SCANS, "tidemark-" + member + "-oversize-");
    leaseRenewals = newExecutor(1, MAX_QUEUED_SHORT_READS, "tidemark-" + member + "-renew-");
    healthProbes = newExecutor(1, MAX_QUEUED_SHORT_READS, "tidemark-" + member + "-probe-");
  }

  private record BoundedExecutor(ThreadPoolExecutor pool, int maxQueued) implements Executor {
    @Override
    public void execute(Runnable read) {
      if (pool.getQueue().size() >= maxQueued) {
        throw new RejectedExecutionException("too many reads wait");
      }
      pool.execute(read);
    }
  }

  /** For reads of a bounded, small number of keys. */
  public Executor shortReads() {
    return shortReads;
  }

  /** For everything else. */
  public Executor scans() {
    return scans;
  }

  /** A single thread, for responses of which two may not fit into the heap. */
  public Executor oversizeReads() {
    return oversizeReads;
  }

  /** For finding out who may renew a lease. */
  public Executor leaseRenewals() {
    return leaseRenewals;
  }

  /** For health probes, which client reads must neither delay nor displace. */
  public Executor healthProbes() {
    return healthProbes;
  }

  /** As {@link #scans}, but never full: for a caller that has no more than a few tasks there. */
  public Executor reservedScans() {
    return scans.pool;
  }

  /** Waits for running reads, two seconds at most for each lane; those that wait are dropped. */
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
    AtomicInteger threadNumber = new AtomicInteger();
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(maxQueued + RESERVED_QUEUE_SLOTS),
            task -> {
              Thread thread = new Thread(task, name + threadNumber.getAndIncrement());
              thread.setDaemon(true);
              return thread;
            });
    return new BoundedExecutor(pool, maxQueued);
  }
}
