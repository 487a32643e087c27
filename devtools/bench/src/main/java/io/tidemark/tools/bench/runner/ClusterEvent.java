package io.tidemark.tools.bench.runner;

import io.tidemark.tools.bench.client.BenchException;

/**
 * A finite operation on a cluster, such as a compaction or a leadership transfer, whose effect on
 * latency is measured.
 */
@FunctionalInterface
public interface ClusterEvent {
  /**
   * Triggers the event and blocks until it has finished.
   *
   * @throws BenchException if the event fails
   */
  void run() throws InterruptedException;
}
