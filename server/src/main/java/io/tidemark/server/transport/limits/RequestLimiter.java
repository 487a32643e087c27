package io.tidemark.server.transport.limits;

import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import org.jspecify.annotations.Nullable;

/**
 * Charges the heap that a call's requests take beyond the bytes that the transport has charged:
 * after decompression and parsing, or while a stream has yet to respond to them. Confined to the
 * call's event loop.
 */
public final class RequestLimiter {
  /** The bytes that the fixed charge of an open call covers. */
  public static final int UNTRACKED_BYTES = 2 * 1024;

  private final Budget.Account inbound;
  private final Budget.Account parsed;
  private Budget.@Nullable Permit permit;

  public RequestLimiter(Budget.Account inbound, Budget.Account parsed) {
    this.inbound = inbound;
    this.parsed = parsed;
  }

  /**
   * Acquires the bytes of a short call, or waits for them. They have a budget of their own, because
   * the requests that wait already hold inbound bytes.
   *
   * @see Budget.Permit#acquire
   */
  public boolean acquire(Flow flow, long bytes, Runnable onGranted) {
    if (bytes <= UNTRACKED_BYTES) {
      return true;
    }
    permit = parsed.newPermit(flow);
    return permit.acquire(bytes, onGranted);
  }

  /**
   * Sets the bytes of a stream or another long-lived call, for which no short call may have to
   * wait. They count as inbound bytes of the lowest priority.
   *
   * @return false if there is no room; the charge is then unchanged
   */
  public boolean tryHold(Flow flow, long bytes) {
    if (bytes <= UNTRACKED_BYTES) {
      release();
      return true;
    }
    if (permit == null) {
      permit = inbound.newPermit(flow);
    }
    long additional = bytes - permit.bytes();
    if (additional < 0) {
      permit.hold(bytes);
    }
    return additional <= 0 || permit.tryAdd(additional, Priority.LOW);
  }

  /** Stops waiting and releases the bytes. */
  public void release() {
    if (permit != null) {
      permit.release();
      permit = null;
    }
  }
}
