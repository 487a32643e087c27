package io.tidemark.server.edge;

import io.tidemark.server.rpc.ArrivingBytes;
import io.tidemark.server.rpc.ByteSemaphore;
import io.tidemark.server.rpc.ReadinessGate;

/** What all connections of one edge share. Thread-safe. */
record EdgeBounds(
    OpenBytes open,
    ArrivingBytes.Budget arriving,
    ByteSemaphore requests,
    int waitingRequestsMax,
    ByteSemaphore responses,
    ReadinessGate readiness) {
  static EdgeBounds of(EdgeLimits limits, ReadinessGate readiness) {
    long admitted = limits.admittedBytesMax();
    long responses = limits.responseBytesMax();
    return new EdgeBounds(
        new OpenBytes(limits.openBytesMax()),
        new ArrivingBytes.Budget(limits.arrivingBytesMax()),
        new ByteSemaphore(admitted, EdgeLimits.spareRequestBytes(admitted), admitted / 4),
        limits.waitingRequestsMax(),
        new ByteSemaphore(responses, responses / 4, responses / 32),
        readiness);
  }
}
