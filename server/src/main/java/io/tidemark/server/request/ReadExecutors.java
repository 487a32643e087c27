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
  private static final int QUICK_WAITING_MAX = 20_000;
  private static final int LONG_WAITING_MAX = 2_000;

  /** Places for {@link #reserved}, and for reads that come at the same moment. */
  private static final int RESERVED = 64;

  private static final long STOP_SECONDS = 2;

  private final BoundedExecutor quick;
  private final BoundedExecutor scans;
  private final BoundedExecutor oversize;
  private final BoundedExecutor renewals;
  private final BoundedExecutor probes;

  public ReadExecutors(String member) {
    int threads = Math.max(2, Runtime.getRuntime().availableProcessors() / 2);
    quick = lane(threads, QUICK_WAITING_MAX, "tidemark-" + member + "-read-");
    scans = lane(threads, LONG_WAITING_MAX, "tidemark-" + member + "-scan-");
    oversize = lane(1, LONG_WAITING_MAX, "tidemark-" + member + "-oversize-");
    renewals = lane(1, QUICK_WAITING_MAX, "tidemark-" + member + "-renew-");
    probes = lane(1, QUICK_WAITING_MAX, "tidemark-" + member + "-probe-");
  }

  private record BoundedExecutor(ThreadPoolExecutor threads, int waitingMax) implements Executor {
    @Override
    public void execute(Runnable read) {
      if (threads.getQueue().size() >= waitingMax) {
        throw new RejectedExecutionException("too many reads wait");
      }
      threads.execute(read);
    }
  }

  /** For reads of a bounded, small number of keys. */
  public Executor quick() {
    return quick;
  }

  /** For everything else. */
  public Executor scans() {
    return scans;
  }

  /** A single thread, for responses of which two may not fit into the heap. */
  public Executor oversize() {
    return oversize;
  }

  /** For finding out who may renew a lease. */
  public Executor renewals() {
    return renewals;
  }

  /** For health probes, which client reads must neither delay nor displace. */
  public Executor probes() {
    return probes;
  }

  /** As {@link #scans}, but never full: for a caller that has no more than a few tasks there. */
  public Executor reserved() {
    return scans.threads;
  }

  /** Waits for running reads, two seconds at most for each lane; those that wait are dropped. */
  @Override
  public void close() {
    List<BoundedExecutor> lanes = List.of(quick, scans, oversize, renewals, probes);
    lanes.forEach(lane -> lane.threads.shutdownNow());
    try {
      for (BoundedExecutor lane : lanes) {
        lane.threads.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static BoundedExecutor lane(int threads, int waitingMax, String name) {
    AtomicInteger number = new AtomicInteger();
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(waitingMax + RESERVED),
            task -> {
              Thread thread = new Thread(task, name + number.getAndIncrement());
              thread.setDaemon(true);
              return thread;
            });
    return new BoundedExecutor(pool, waitingMax);
  }
}
