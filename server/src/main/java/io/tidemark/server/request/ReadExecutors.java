package io.tidemark.server.request;

import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.memory.MemoryBudget;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * The thread pools for reads from the store. Reads block on disk I/O, so they never run on an event
 * loop. Short reads, scans and the reads for locks and for lease keep-alives use separate pools, to
 * avoid head-of-line blocking.
 *
 * <p>Each pool is a {@link FairExecutor}.
 */
public final class ReadExecutors implements AutoCloseable {

  private static final long SHUTDOWN_TIMEOUT_SECONDS = 2;

  private final FairExecutor shortReads;
  private final FairExecutor scans;
  private final FairExecutor oversizeReads;
  private final FairExecutor locks;
  private final FairExecutor leaseRenewals;
  private final FairExecutor healthProbes;

  public ReadExecutors(String member, MemoryBudget.Heap heap) {
    int threads = heap.readThreads();
    shortReads = new FairExecutor("tidemark-" + member + "-read-", threads);
    scans = new FairExecutor("tidemark-" + member + "-scan-", threads, heap.spareScanThreads());
    oversizeReads = new FairExecutor("tidemark-" + member + "-oversize-", 1);
    locks = new FairExecutor("tidemark-" + member + "-lock-", threads);
    leaseRenewals = new FairExecutor("tidemark-" + member + "-renew-", 1);
    healthProbes = new FairExecutor("tidemark-" + member + "-probe-", 1);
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

  /** Returns the executor for reading the waiters of locks and elections. */
  public Executor locks() {
    return locks;
  }

  /** Returns the executor for the reads that authorize lease keep-alives. */
  public Executor leaseRenewals() {
    return leaseRenewals;
  }

  /** Returns the executor for health probes, which client reads must neither delay nor displace. */
  public Executor healthProbes() {
    return healthProbes;
  }

  /** Drops queued reads and waits up to two seconds per pool for running reads. */
  @Override
  public void close() {
    List<FairExecutor> executors =
        List.of(shortReads, scans, oversizeReads, locks, leaseRenewals, healthProbes);
    executors.forEach(FairExecutor::shutdownNow);
    executors.forEach(pool -> pool.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS));
  }
}
