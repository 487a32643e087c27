package io.tidemark.server.transport;

import io.tidemark.raftcore.config.FileDescriptorLimits;
import io.tidemark.server.transport.limits.CallMemoryLimiter;
import io.tidemark.server.transport.limits.ConnectionLimiter;

/**
 * What clients may make one edge hold, over all connections.
 *
 * @param openBytesMax what open calls hold, headers included: {@link CallMemoryLimiter}
 * @param arrivingBytesMax requests that have come in part, before large ones are refused
 * @param admittedBytesMax large requests that are being received or processed; further ones share
 *     half as much again for what they have sent, and then wait
 * @param waitingRequestsMax large requests that wait for admission; further ones are rejected
 * @param responseBytesMax large responses in network buffers; modest ones share a quarter as much
 *     again, and further reads wait
 * @param connectionsMax open connections, whatever they speak; see {@link ConnectionLimiter}
 */
public record TransportLimits(
    long openBytesMax,
    long arrivingBytesMax,
    long admittedBytesMax,
    int waitingRequestsMax,
    long responseBytesMax,
    int connectionsMax) {
  /** Of the heap, for each connection: TLS, tables of header fields, what both ends have said. */
  private static final int CONNECTION_BYTES = 64 * 1024;

  /** What a waiting request holds: its first window, and a margin for the buffers around it. */
  private static final int WAITING_REQUEST_BYTES = RequestAdmission.WINDOW_BYTES * 3 / 2;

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
  public static TransportLimits ofProcess(int messageBytesMax, long proposalQueueBytes) {
    long heapBytes = Runtime.getRuntime().maxMemory();
    long bufferBytes = TransportServer.bufferBytesMax();
    long arriving = Math.max(bufferBytes / 4, Math.min(bufferBytes / 2, 2L * messageBytesMax));
    long admitted = Math.min(arriving / 4, proposalQueueBytes / 3);
    long waiting = arriving - admitted - spareRequestBytes(admitted);
    return new TransportLimits(
        heapBytes / 4,
        arriving,
        admitted,
        (int) Math.min(Integer.MAX_VALUE, waiting / WAITING_REQUEST_BYTES),
        bufferBytes / 4,
        (int)
            Math.min(
                FileDescriptorLimits.ofProcess().clientConnections(),
                heapBytes / CONNECTION_BYTES));
  }

  /** The capacity for the received parts of requests that have no reservation. */
  static long spareRequestBytes(long admittedBytesMax) {
    return admittedBytesMax / 2;
  }

  /** For an address with nothing but pages for probes. */
  TransportLimits forProbes() {
    return new TransportLimits(
        openBytesMax / 8,
        arrivingBytesMax / 8,
        admittedBytesMax / 8,
        waitingRequestsMax / 8,
        responseBytesMax / 8,
        Math.min(FileDescriptorLimits.ofProcess().metricsConnections(), connectionsMax / 8 + 1));
  }
}
