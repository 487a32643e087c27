package io.tidemark.server.rpc;

import io.tidemark.common.flow.Flow;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Charges the heap that a call's requests take beyond the bytes that the transport has charged:
 * after decompression and parsing, or while a stream has yet to respond to them. Confined to the
 * call's event loop.
 */
public final class RequestLimiter {
  /** The bytes that the fixed charge of an open call covers. */
  public static final int UNTRACKED_BYTES = 2 * 1024;

  private final Budget.Account shortLived;
  private final Budget.Account longLived;
  private final Budget.Account parsed;
  private final ScheduledExecutorService eventLoop;
  private Budget.@Nullable Permit permit;
  private Budget.@Nullable Permit acquired;

  public RequestLimiter(
      Budget.Account shortLived,
      Budget.Account longLived,
      Budget.Account parsed,
      ScheduledExecutorService eventLoop) {
    this.eventLoop = eventLoop;
    this.longLived = longLived;
    this.shortLived = shortLived;
    this.parsed = parsed;
  }

  /**
   * Acquires bytes for a short time in place of the previous ones, or waits for them. They have a
   * budget of their own, because the requests that wait already hold bytes of the pool.
   *
   * @see Budget.Permit#acquire
   */
  boolean acquire(Flow flow, long bytes, Runnable onGranted) {
    releaseAcquired();
    if (bytes <= UNTRACKED_BYTES) {
      return true;
    }
    acquired = parsed.newPermit(flow);
    return acquired.acquire(bytes, onGranted);
  }

  /**
   * Sets the bytes of a stream or another long-lived call, for which no short call may have to
   * wait.
   *
   * @return false if there is no room; the charge is then unchanged
   */
  public boolean tryHold(Flow flow, long bytes) {
    if (bytes <= UNTRACKED_BYTES) {
      release();
      return true;
    }
    if (permit == null) {
      permit = longLived.newPermit(flow);
    }
    return permit.tryResize(bytes);
  }

  /**
   * Charges the pool for the {@linkplain #acquire acquired} bytes that exceed their own budget.
   *
   * @return false if there is no room
   */
  boolean tryHoldExcess(Flow flow) {
    if (acquired == null || acquired.bytes() <= acquired.budgetCapacity()) {
      return true;
    }
    permit = newShortLivedPermit(flow);
    return permit.tryAdd(acquired.bytes() - acquired.budgetCapacity());
  }

  /** Returns a permit of the pool for the work of a short call. May be called from any thread. */
  Budget.Permit newShortLivedPermit(Flow flow) {
    return shortLived.newPermit(flow);
  }

  /** Returns a permit for the watchers of a stream, which any thread may use. */
  public Budget.Permit newWatcherPermit(Flow flow) {
    return longLived.newPermit(flow);
  }

  /**
   * Ends the last {@link #acquire} after the event loop has served its connections again. One read
   * can expand to 64 MB, and the budget thereby also bounds the work of one iteration.
   */
  void releaseAcquired() {
    Budget.Permit ended = acquired;
    acquired = null;
    if (ended != null) {
      CallAttributes.executeInNextIteration(eventLoop, ended::release);
    }
  }

  /** Stops waiting and releases all bytes. */
  public void release() {
    releaseAcquired();
    if (permit != null) {
      permit.release();
      permit = null;
    }
  }
}
