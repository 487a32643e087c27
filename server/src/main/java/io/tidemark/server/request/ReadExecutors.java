package io.tidemark.server.request;

import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.memory.MemoryBudget;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The thread pools for reads from the store. Reads block on disk I/O, so they never run on an event
 * loop. Short reads, scans and the reads for locks and for lease keep-alives use separate pools, to
 * avoid head-of-line blocking.
 *
 * @param shortReads for reads of a small, bounded number of keys
 * @param scans for reads that may pass many keys
 * @param oversizeReads one thread, for responses so large that two may not fit in the heap
 * @param locks for the waiters of locks and elections
 * @param leaseRenewals for the reads that authorize keep-alives
 * @param healthProbes which client reads must neither delay nor displace
 */
public record ReadExecutors(
    FairExecutor shortReads,
    FairExecutor scans,
    FairExecutor oversizeReads,
    FairExecutor locks,
    FairExecutor leaseRenewals,
    FairExecutor healthProbes)
    implements AutoCloseable {
  private static final long SHUTDOWN_TIMEOUT_SECONDS = 2;

  public ReadExecutors(String member, MemoryBudget.Heap heap) {
    this(
        new FairExecutor("tidemark-" + member + "-read-", heap.readThreads()),
        new FairExecutor(
            "tidemark-" + member + "-scan-", heap.readThreads(), heap.spareScanThreads()),
        new FairExecutor("tidemark-" + member + "-oversize-", 1),
        new FairExecutor("tidemark-" + member + "-lock-", heap.readThreads()),
        new FairExecutor("tidemark-" + member + "-renew-", 1),
        new FairExecutor("tidemark-" + member + "-probe-", 1));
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
