package io.tidemark.server.transport.limits;

import io.tidemark.common.io.FileDescriptorLimits;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.server.rpc.Budget;

/**
 * Limits on the resources that clients can hold in one {@code TransportServer}, summed over all
 * connections. Each limit on bytes is the capacity of a {@link Budget}.
 *
 * @param maxPoolBytes heap held by connections, watchers, and open calls with their headers and
 *     requests
 * @param maxInboundBytes network buffers that hold incomplete HTTP headers and WebSocket messages
 * @param maxAdmittedBytes total declared size of the requests larger than their flow-control window
 *     that are being received or processed; further ones are paused
 * @param maxResponseBytes bytes of responses in network buffers; further reads wait
 * @param maxWatchResponseBytes bytes of watch responses in network buffers; further ones wait
 * @param maxConnections open connections of any protocol; see {@link ConnectionLimiter}
 */
public record TransportLimits(
    long maxPoolBytes,
    long maxInboundBytes,
    long maxAdmittedBytes,
    long maxResponseBytes,
    long maxWatchResponseBytes,
    int maxConnections) {
  /** Enough to keep the Raft log busy. More would only wait in the member instead of the client. */
  private static final long MAX_ADMITTED_MESSAGES = 10;

  /**
   * Derives the limits from the memory budget and this process's file descriptor limit.
   *
   * <p>Buffers are larger than their contents, so requests get only a quarter of the network
   * buffers, but at least twice the maximum message size, up to half of them.
   */
  public static TransportLimits forProcess(MemoryBudget memory, int maxMessageBytes) {
    long inbound =
        Math.max(memory.inboundBytes(), Math.min(2 * memory.inboundBytes(), 2L * maxMessageBytes));

    return new TransportLimits(
        memory.heap().clientBytes(),
        inbound,
        Math.min(inbound / 4, MAX_ADMITTED_MESSAGES * maxMessageBytes),
        memory.responseBytes(),
        memory.watchResponseBytes(),
        (int)
            Math.min(
                FileDescriptorLimits.ofProcess().clientConnections(),
                memory.heap().clientBytes() / ClientConnection.HEAP_BYTES));
  }

  /** Returns reduced limits for the metrics listeners, which serve only health and metrics. */
  public TransportLimits forMetricsPort() {
    return new TransportLimits(
        maxPoolBytes / 32,
        maxInboundBytes / 8,
        maxAdmittedBytes / 8,
        maxResponseBytes / 8,
        0,
        Math.min(FileDescriptorLimits.ofProcess().metricsConnections(), maxConnections / 64 + 1));
  }
}
