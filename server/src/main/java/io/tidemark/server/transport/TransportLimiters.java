package io.tidemark.server.transport;

import io.tidemark.api.flow.ClientRegistry;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.transport.limits.ByteSemaphore;
import io.tidemark.server.transport.limits.CallMemoryLimiter;
import io.tidemark.server.transport.limits.InboundBytesLimiter;

/** The limiters shared by all connections of one {@link TransportServer}. Thread-safe. */
record TransportLimiters(
    CallMemoryLimiter callMemory,
    InboundBytesLimiter.Budget inboundBytes,
    ByteSemaphore requestBytes,
    int maxWaitingRequests,
    ByteSemaphore responseBytes,
    ReadinessGate readiness,
    ClientRegistry clients) {
  static TransportLimiters of(
      TransportLimits limits, ReadinessGate readiness, ClientRegistry clients) {
    long admitted = limits.maxAdmittedBytes();
    long responseBytes = limits.maxResponseBytes();
    CallMemoryLimiter callMemory = new CallMemoryLimiter(limits.maxCallMemoryBytes());
    return new TransportLimiters(
        callMemory,
        new InboundBytesLimiter.Budget(
            limits.maxInboundBytes(), callMemory, CallAttributes::connectionAccount),
        new ByteSemaphore(admitted, TransportLimits.spareRequestBytes(admitted), admitted / 4),
        limits.maxWaitingRequests(),
        new ByteSemaphore(responseBytes, responseBytes / 4, responseBytes / 32),
        readiness,
        clients);
  }
}
