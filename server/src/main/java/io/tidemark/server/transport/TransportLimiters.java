package io.tidemark.server.transport;

import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.server.transport.limits.AnonymousConnections;
import io.tidemark.server.transport.limits.Budget;
import java.util.function.IntSupplier;

/**
 * The budgets that all connections of one {@link TransportServer} share; see {@link
 * TransportLimits}. Thread-safe.
 */
record TransportLimiters(
    Budget callMemory,
    Budget inboundBytes,
    Budget requestBytes,
    Budget parsedBytes,
    Budget responseBytes,
    Budget watchResponseBytes,
    AnonymousConnections anonymousConnections) {

  static TransportLimiters of(TransportLimits limits, IntSupplier openConnections) {
    return new TransportLimiters(
        new Budget(limits.maxCallMemoryBytes(), Usage.CALL_BYTES),
        new Budget(limits.maxInboundBytes(), Usage.INBOUND_BYTES),
        new Budget(limits.maxAdmittedBytes(), Usage.ADMITTED_BYTES),
        new Budget(MemoryBudget.Heap.current().parsedRequestBytes(), Usage.PARSED_BYTES),
        new Budget(limits.maxResponseBytes(), Usage.RESPONSE_BYTES),
        new Budget(limits.maxWatchResponseBytes(), Usage.WATCH_RESPONSE_BYTES),
        new AnonymousConnections(() -> limits.maxConnections() - openConnections.getAsInt()));
  }
}
