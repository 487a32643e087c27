package io.tidemark.server.transport;

import io.tidemark.api.memory.MemoryBudget;
import io.tidemark.raftcore.config.FileDescriptorLimits;
import io.tidemark.server.transport.limits.CallMemoryLimiter;
import io.tidemark.server.transport.limits.ConnectionLimiter;

/**
 * Limits on the resources that clients can hold in one {@link TransportServer}, summed over all
 * connections. A large request or response is one above 64 KiB.
 *
 * @param maxCallMemoryBytes heap held by open calls, including their headers; see {@link
 *     CallMemoryLimiter}
 * @param maxInboundBytes bytes of partially received requests, above which large requests are
 *     rejected
 * @param maxAdmittedBytes total declared size of the large requests being received or processed;
 *     further requests share an extra 50% for the bytes they have sent, and then are paused
 * @param maxWaitingRequests large requests paused for lack of memory; further ones are rejected
 * @param maxResponseBytes bytes of large responses in network buffers; further responses share an
 *     extra 25%, at most 1/32 of the limit per connection, and then wait
 * @param maxConnections open connections of any protocol; see {@link ConnectionLimiter}
 */
public record TransportLimits(
    long maxCallMemoryBytes,
    long maxInboundBytes,
    long maxAdmittedBytes,
    int maxWaitingRequests,
    long maxResponseBytes,
    int maxConnections) {
  /** Estimated heap per connection: TLS state, HPACK tables and the settings of both endpoints. */
  private static final int HEAP_BYTES_PER_CONNECTION = 64 * 1024;

  /**
   * Memory held by a paused request: the one flow-control window that the client could send, plus a
   * margin for buffer overhead.
   */
  private static final int BYTES_PER_WAITING_REQUEST = RequestAdmission.WINDOW_BYTES * 3 / 2;

  /**
   * Derives the limits from the memory budget and this process's file descriptor limit.
   *
   * <p>Partially received requests get only a quarter of the network buffers, because buffers are
   * larger than their contents, but at least twice the maximum message size, up to half of them.
   * Large requests, paused or not, together stay within that budget, and those that are not paused
   * fill at most half of the proposal queue.
   *
   * @param proposalQueueBytes the capacity of the proposal queue
   */
  public static TransportLimits forProcess(
      MemoryBudget memory, int maxMessageBytes, long proposalQueueBytes) {
    long inbound =
        Math.max(memory.inboundBytes(), Math.min(2 * memory.inboundBytes(), 2L * maxMessageBytes));
    long admitted = Math.min(inbound / 4, proposalQueueBytes / 3);
    long waiting = inbound - admitted - spareRequestBytes(admitted);
    return new TransportLimits(
        memory.heap().callBytes(),
        inbound,
        admitted,
        (int) Math.min(Integer.MAX_VALUE, waiting / BYTES_PER_WAITING_REQUEST),
        memory.responseBytes(),
        (int)
            Math.min(
                FileDescriptorLimits.ofProcess().clientConnections(),
                memory.heap().bytes() / HEAP_BYTES_PER_CONNECTION));
  }

  /**
   * Returns the extra budget that lets large requests keep arriving when their whole declared size
   * does not fit into {@code maxAdmittedBytes}. Only the bytes received count against it.
   */
  static long spareRequestBytes(long maxAdmittedBytes) {
    return maxAdmittedBytes / 2;
  }

  /** Returns reduced limits for the metrics listeners, which serve only health and metrics. */
  TransportLimits forMetricsPort() {
    return new TransportLimits(
        maxCallMemoryBytes / 8,
        maxInboundBytes / 8,
        maxAdmittedBytes / 8,
        maxWaitingRequests / 8,
        maxResponseBytes / 8,
        Math.min(FileDescriptorLimits.ofProcess().metricsConnections(), maxConnections / 8 + 1));
  }
}
