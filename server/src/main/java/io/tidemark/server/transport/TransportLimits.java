package io.tidemark.server.transport;

import io.tidemark.raftcore.config.FileDescriptorLimits;
import io.tidemark.server.transport.limits.CallMemoryLimiter;
import io.tidemark.server.transport.limits.ConnectionLimiter;

/**
 * What clients may make one edge hold, over all connections.
 *
 * @param maxCallMemoryBytes what open calls hold, headers included: {@link CallMemoryLimiter}
 * @param maxInboundBytes requests that have come in part, before large ones are refused
 * @param maxAdmittedBytes large requests that are being received or processed; further ones share
 *     half as much again for what they have sent, and then wait
 * @param maxWaitingRequests large requests that wait for admission; further ones are rejected
 * @param maxResponseBytes large responses in network buffers; modest ones share a quarter as much
 *     again, and further reads wait
 * @param maxConnections open connections, whatever they speak; see {@link ConnectionLimiter}
 */
public record TransportLimits(
    long maxCallMemoryBytes,
    long maxInboundBytes,
    long maxAdmittedBytes,
    int maxWaitingRequests,
    long maxResponseBytes,
    int maxConnections) {
  /** Of the heap, for each connection: TLS, tables of header fields, what both ends have said. */
  private static final int HEAP_BYTES_PER_CONNECTION = 64 * 1024;

  /** What a waiting request holds: its first window, and a margin for the buffers around it. */
  private static final int BYTES_PER_WAITING_REQUEST = RequestAdmission.WINDOW_BYTES * 3 / 2;

  /**
   * The limits of this process.
   *
   * <p>Network buffers get a quarter for what arrives, since buffers are larger than what is in
   * them; but no less than two of the largest requests, if those fit into half. Admitted and
   * waiting requests together stay below that, and admitted ones fill at most half of the proposal
   * queue.
   *
   * @param proposalQueueBytes the capacity of the proposal queue
   */
  public static TransportLimits forProcess(int maxMessageBytes, long proposalQueueBytes) {
    long heapBytes = Runtime.getRuntime().maxMemory();
    long bufferBytes = TransportServer.maxDirectMemory();
    long inbound = Math.max(bufferBytes / 4, Math.min(bufferBytes / 2, 2L * maxMessageBytes));
    long admitted = Math.min(inbound / 4, proposalQueueBytes / 3);
    long waiting = inbound - admitted - spareRequestBytes(admitted);
    return new TransportLimits(
        heapBytes / 4,
        inbound,
        admitted,
        (int) Math.min(Integer.MAX_VALUE, waiting / BYTES_PER_WAITING_REQUEST),
        bufferBytes / 4,
        (int)
            Math.min(
                FileDescriptorLimits.ofProcess().clientConnections(),
                heapBytes / HEAP_BYTES_PER_CONNECTION));
  }

  /** The capacity for the received parts of requests that have no reservation. */
  static long spareRequestBytes(long maxAdmittedBytes) {
    return maxAdmittedBytes / 2;
  }

  /** For an address with nothing but pages for probes. */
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
