package io.tidemark.server.transport;

import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.transport.limits.ByteSemaphore;
import io.tidemark.server.transport.limits.CallMemoryLimiter;
import io.tidemark.server.transport.limits.InboundBytesLimiter;

/** What all connections of one edge share. Thread-safe. */
record TransportLimiters(
    CallMemoryLimiter open,
    InboundBytesLimiter.Budget arriving,
    ByteSemaphore requests,
    int waitingRequestsMax,
    ByteSemaphore responses,
    ReadinessGate readiness) {
  static TransportLimiters of(TransportLimits limits, ReadinessGate readiness) {
    long admitted = limits.admittedBytesMax();
    long responses = limits.responseBytesMax();
    return new TransportLimiters(
        new CallMemoryLimiter(limits.openBytesMax()),
        new InboundBytesLimiter.Budget(limits.arrivingBytesMax()),
        new ByteSemaphore(admitted, TransportLimits.spareRequestBytes(admitted), admitted / 4),
        limits.waitingRequestsMax(),
        new ByteSemaphore(responses, responses / 4, responses / 32),
        readiness);
  }
}
