package io.tidemark.server.edge;

import io.tidemark.server.rpc.ByteSemaphore;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Backpressure for the large requests of one HTTP/2 stream or HTTP/1.1 connection. A request is
 * read beyond its first window only once its whole declared size is reserved, so that partly
 * received requests cannot deadlock. The reservation lasts until the response, which keeps the
 * proposal queue from overflowing.
 *
 * <p>Bound: {@link EdgeLimits#admittedBytesMax}. Policy: wait; reject only when {@link
 * EdgeLimits#waitingRequestsMax} requests wait already. Thread: the connection's event loop.
 */
final class RequestAdmission {
  /** HTTP/2's initial flow-control window. A request of up to this size is never held back. */
  static final int WINDOW_BYTES = 65_535;

  /** Longer than a write takes by default. Locks and streams must not keep a reservation. */
  private static final long HOLD_SECONDS = 10;

  /** Stops and resumes reading from the client. */
  interface Reader {
    void pause();

    /** The request is admitted, or it has arrived completely in spite of the pause. */
    void resume();
  }

  private final EdgeBounds bounds;
  private final ByteSemaphore.Account account;
  private final ScheduledExecutorService loop;
  private final Reader reader;
  private ByteSemaphore.@Nullable Permit permit;
  private boolean waiting;
  private boolean receiving;
  private @Nullable Future<?> expiry;

  RequestAdmission(
      EdgeBounds bounds,
      ByteSemaphore.Account account,
      ScheduledExecutorService loop,
      Reader reader) {
    this.bounds = bounds;
    this.account = account;
    this.loop = loop;
    this.reader = reader;
  }

  /** Whether a request has begun and has not been received completely. */
  boolean isReceiving() {
    return receiving;
  }

  /**
   * A request of so many bytes begins. Pauses the reader, and resumes it now or later.
   *
   * @return false if the request has to be rejected
   */
  boolean begin(long bytes) {
    release();
    ByteSemaphore.Permit wanted = account.permit();
    boolean granted = wanted.reserve(bytes, () -> admit(wanted, bytes));
    if (!granted && bounds.requests().waiters() > bounds.waitingRequestsMax()) {
      wanted.release();
      return false;
    }
    permit = wanted;
    receiving = true;
    waiting = true;
    reader.pause();
    if (granted) {
      admit(wanted, bytes);
    }
    return true;
  }

  private void admit(ByteSemaphore.Permit granted, long bytes) {
    if (granted.equals(permit)) {
      granted.beginTransfer(bytes);
      waiting = false;
      reader.resume();
    }
  }

  /** The last byte of a request, large or not, has arrived. */
  void received() {
    if (waiting) {
      release();
      reader.resume();
    } else if (receiving && permit != null) {
      receiving = false;
      permit.endTransfer();
      expiry = loop.schedule(this::release, HOLD_SECONDS, TimeUnit.SECONDS);
    }
  }

  /** The request was answered or abandoned. */
  void release() {
    waiting = false;
    receiving = false;
    if (expiry != null) {
      expiry.cancel(false);
      expiry = null;
    }
    if (permit != null) {
      permit.release();
      permit = null;
    }
  }
}
