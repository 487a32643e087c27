package io.tidemark.ctl.bench.workload;

import io.tidemark.ctl.bench.client.BenchException;

/** Something that befalls a cluster and ends. */
@FunctionalInterface
public interface ClusterEvent {
  /** Brings it about and blocks until it is over. Failure: {@link BenchException}. */
  void run() throws InterruptedException;
}
