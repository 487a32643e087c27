package io.tidemark.server.transport.limits;

import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.rpc.Budget;
import java.util.function.IntSupplier;

/**
 * The budgets that all connections of one {@code TransportServer} share; see {@link
 * TransportLimits}. Thread-safe.
 */
public record TransportLimiters(
    Budget pool,
    Budget inboundBytes,
    Budget requestBytes,
    MemoryPool memory,
    AnonymousConnections anonymousConnections,
    IntSupplier openConnections) {

  public static TransportLimiters of(TransportLimits limits, IntSupplier openConnections) {
    Budget pool = Budget.pool(limits.maxPoolBytes());
    return new TransportLimiters(
        pool,
        new Budget(limits.maxInboundBytes(), Usage.INBOUND_BYTES),
        new Budget(limits.maxAdmittedBytes(), Usage.ADMITTED_BYTES),
        new MemoryPool(
            limits.maxPoolBytes(), limits.maxResponseBytes() + limits.maxWatchResponseBytes()),
        new AnonymousConnections(() -> limits.maxConnections() - openConnections.getAsInt()),
        openConnections);
  }

  /**
   * Returns what short calls may hold before clients are made to wait. The rest of the pool is for
   * what they send before they learn of it.
   */
  private long pressureBytes() {
    return pool.shortLivedCapacity() / 8;
  }

  public boolean isUnderPressure() {
    return pool.shortLivedBytes() > pressureBytes();
  }

  /** Returns what the short calls of each connection could hold without causing pressure. */
  public long fairShareBytes() {
    return pressureBytes() / Math.max(1, openConnections.getAsInt());
  }

  /**
   * Returns whether few requests are admitted, and this many more bytes would cause no pressure.
   */
  public boolean hasSpare(long bytes) {
    return requestBytes.usedBytes() <= requestBytes.capacity() / 2
        && pool.shortLivedBytes() + bytes <= pressureBytes() / 2;
  }
}
