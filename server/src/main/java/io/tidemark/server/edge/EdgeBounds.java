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
    return new EdgeBounds(
        new OpenBytes(limits.openBytesMax()),
        new ArrivingBytes.Budget(limits.arrivingBytesMax()),
        new ByteSemaphore(limits.admittedBytesMax()),
        limits.waitingRequestsMax(),
        new ByteSemaphore(limits.responseBytesMax()),
        readiness);
  }
}
