package io.tidemark.server.flow;

import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.common.io.FileDescriptorLimits;
import io.tidemark.common.memory.MemoryBudget;

/**
 * Limits on what clients can hold in one {@code TransportServer}, summed over all connections.
 *
 * @param heapBytes the heap of the {@link MemoryPool}
 * @param bufferBytes the network buffers of the pool
 * @param maxConnections open connections of any protocol; see {@link ConnectionLimiter}
 * @param eventLoops the threads that serve them, each of which holds the request that it parses
 */
public record TransportLimits(
    long heapBytes, long bufferBytes, int maxConnections, int eventLoops) {
  /**
   * The pool for each connection that is accepted. It exceeds the flat charge, because a hostile
   * client can make its header table twice as large as an ordinary one.
   */
  private static final int BYTES_PER_CONNECTION = 26 * 1024;

  /** Creates limits with an event loop for each processor. */
  public TransportLimits(long heapBytes, long bufferBytes, int maxConnections) {
    this(heapBytes, bufferBytes, maxConnections, ThreadCounts.current().clientEventLoops());
  }

  /** Derives the limits from the memory budget and this process's file descriptor limit. */
  public static TransportLimits forProcess(MemoryBudget memory) {
    long heapBytes = memory.heap().clientBytes();
    int descriptors = FileDescriptorLimits.ofProcess().clientConnections();
    return new TransportLimits(
        heapBytes,
        memory.clientBufferBytes(),
        (int) Math.min(descriptors, heapBytes / BYTES_PER_CONNECTION),
        memory.heap().threads().clientEventLoops());
  }

  /** Returns reduced limits for the metrics listeners, which serve only health and metrics. */
  public TransportLimits forMetricsPort() {
    return new TransportLimits(
        heapBytes / 32,
        bufferBytes / 8,
        Math.min(FileDescriptorLimits.ofProcess().metricsConnections(), maxConnections / 64 + 1),
        eventLoops);
  }
}
