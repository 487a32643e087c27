package io.tidemark.server.rpc;

import io.grpc.Metadata;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Flow;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Charges the response that one call has in network buffers to a {@link Budget}, and has the {@link
 * StallDetector} check that the client reads it. gRPC's flow control alone does not bound this
 * memory, because it accepts one message of any size from every call.
 *
 * <p>Not thread-safe.
 */
public final class ResponseLimiter {
  private final Budget.Permit permit;
  private final StallDetector stallDetector;
  private final LongSupplier progress;
  private LongUnaryOperator overhead = bytes -> 0;
  private StallDetector.@Nullable Transfer transfer;
  private Budget.@Nullable Permit retained;

  /** Whether the permit may hold or await bytes. Calls with small responses never take a lock. */
  private boolean inUse;

  /**
   * Creates the limiter.
   *
   * @param progress a byte count that grows while the client reads the call's responses
   */
  public ResponseLimiter(Budget.Permit permit, StallDetector stallDetector, LongSupplier progress) {
    this.permit = permit;
    this.stallDetector = stallDetector;
    this.progress = progress;
  }

  /** Also charges what the conversion of a response takes, given its size. Returns this limiter. */
  public ResponseLimiter withOverhead(LongUnaryOperator overhead) {
    this.overhead = overhead;
    return this;
  }

  private long charge(long bytes) {
    return bytes + overhead.applyAsLong(bytes);
  }

  /**
   * Acquires the bytes of the next response, or waits; see {@link Budget.Permit#acquire}. A
   * response counts as at most two thirds of the budget. That admits one huge response at a time,
   * and leaves room for other clients while it is unread.
   */
  public boolean acquire(long bytes, Runnable onGranted) {
    inUse = true;
    return permit.acquire(
        Math.min(charge(bytes), Math.max(1, permit.budgetCapacity() * 2 / 3)), onGranted);
  }

  /** Sets the bytes of the next responses, unless there is no room for an increase. Never waits. */
  public boolean tryResize(long bytes) {
    inUse = true;
    return permit.tryResize(charge(bytes));
  }

  /** Like {@link #acquire}, but overtakes waiting reads, which hold no response meanwhile. */
  public boolean acquireFirst(long bytes, Runnable onGranted) {
    inUse = true;
    return permit.bytes() > 0 || permit.tryAdd(charge(bytes)) || acquire(bytes, onGranted);
  }

  /**
   * Keeps a response that cannot be computed again on the heap, while it waits in {@link
   * #acquireFirst}.
   *
   * @param pool a new permit of the pool
   * @return false if the client has left so much unread that the response must be discarded
   */
  public boolean tryRetain(Budget.Permit pool, long bytes) {
    releaseRetained();
    retained = pool;
    pool.client().add(Usage.WAITING_RESPONSES, 1);
    if (pool.tryAdd(bytes)) {
      return true;
    }
    release();
    return false;
  }

  private void releaseRetained() {
    if (retained != null) {
      retained.client().add(Usage.WAITING_RESPONSES, -1);
      retained.release();
      retained = null;
    }
  }

  /**
   * Records that a response is in network buffers until {@link #release}.
   *
   * @param delaysOthers whether the call holds other memory for which others are waiting
   */
  public void onUnsent(long bytes, BooleanSupplier delaysOthers) {
    releaseRetained();
    if (transfer == null) {
      inUse = true;
      if (permit.bytes() == 0) {
        permit.hold(charge(bytes));
      }
      transfer =
          stallDetector.begin(
              bytes, progress, () -> permit.delaysWaiter() || delaysOthers.getAsBoolean());
    }
  }

  /** Returns whether {@link #onUnsent} has been called since the last release. */
  public boolean hasUnsent() {
    return transfer != null;
  }

  public void setFlow(Flow flow) {
    permit.setFlow(flow);
  }

  /** Stops waiting, and releases the bytes of a response that has been sent or discarded. */
  public void release() {
    releaseRetained();
    if (transfer != null) {
      transfer.end();
      transfer = null;
    }
    if (inUse) {
      inUse = false;
      permit.release();
    }
  }

  /** Creates the limiters of one connection's calls. */
  @FunctionalInterface
  public interface Factory {
    /**
     * Creates the limiter of a call. May be called from any thread.
     *
     * @param headers the call's request metadata
     * @param watch whether it is a watch stream; these have a budget of their own
     */
    ResponseLimiter create(Flow flow, Metadata headers, boolean watch);
  }
}
