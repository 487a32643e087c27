package io.tidemark.server.transport;

import io.tidemark.server.transport.limits.ByteSemaphore;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Backpressure for the large requests of one HTTP/2 stream or HTTP/1.1 connection. A request holds
 * nothing until half of its first window has arrived. Then its whole declared size is reserved if
 * possible, so that partly received requests cannot deadlock. Otherwise it goes on for as long as
 * it can borrow the bytes that have really arrived: clients that declare much and send little take
 * the reservations at most, and make nobody wait. What a request holds lasts until the response,
 * which keeps the proposal queue from overflowing.
 *
 * <p>Bound: {@link TransportLimits#admittedBytesMax}. Policy: wait; when more than {@link
 * TransportLimits#waitingRequestsMax} requests wait, reject one of the connection with the most.
 * Thread: the connection's event loop.
 */
final class RequestAdmission {
  /** HTTP/2's initial flow-control window. A request of up to this size is never held back. */
  static final int WINDOW_BYTES = 65_535;

  /** Netty replenishes a window when half of it is used; a request asks just before that. */
  private static final int FREE_BYTES = WINDOW_BYTES / 2 - GrpcFlowControl.PREFIX_BYTES;

  /** Longer than a write takes by default. Locks and streams must not keep a reservation. */
  private static final long HOLD_SECONDS = 10;

  /** Stops and resumes reading from the client. */
  interface Reader {
    void pause();

    void resume();

    /** The whole request is reserved, so the client may send the rest at once. */
    default void reserved() {}

    /** Ends the paused request with "too many requests". */
    void reject();
  }

  private final TransportLimiters bounds;
  private final ByteSemaphore.Account account;
  private final ScheduledExecutorService loop;
  private final Reader reader;
  private final ByteSemaphore.Permit permit;
  private long declaredBytes;
  private long arrivedBytes;
  private boolean receiving;
  private boolean waiting;
  private boolean reserved;
  private @Nullable Future<?> expiry;

  /**
   * @param readBytes what the connection has received. A client may send its requests one after
   *     another, so the progress of a single stream would not tell a stalled client.
   */
  RequestAdmission(
      TransportLimiters bounds,
      ByteSemaphore.Account account,
      ScheduledExecutorService loop,
      LongSupplier readBytes,
      Reader reader) {
    this.bounds = bounds;
    this.account = account;
    this.loop = loop;
    this.reader = reader;
    this.permit = account.permit(readBytes, this::reject);
  }

  /** Whether a request has asked for admission and has not been received completely. */
  boolean isReceiving() {
    return receiving;
  }

  /** So many bytes of a request of the declared size have arrived. May pause the reader. */
  void arrived(long bytes, long declared) {
    if (declared <= WINDOW_BYTES || bytes < FREE_BYTES) {
      return;
    }
    if (!receiving) {
      release();
      receiving = true;
      permit.beginTransfer();
    }
    arrivedBytes = bytes;
    declaredBytes = declared;
    admit();
  }

  private void admit() {
    if (!receiving || reserved) {
      return;
    }
    if (!permit.reserve(declaredBytes, arrivedBytes, this::admit)) {
      if (!waiting) {
        waiting = true;
        permit.endTransfer();
        reader.pause();
      }
      account.limitWaiters(bounds.waitingRequestsMax());
      return;
    }
    if (waiting) {
      waiting = false;
      permit.beginTransfer();
      reader.resume();
    }
    if (permit.isReserved()) {
      reserved = true;
      reader.reserved();
    }
  }

  private void reject() {
    if (waiting) {
      release();
      reader.reject();
    }
  }

  /** The last byte of a request, large or not, has arrived. */
  void received() {
    if (waiting) {
      release();
      reader.resume();
    } else if (receiving) {
      receiving = false;
      permit.endTransfer();
      expiry = loop.schedule(this::release, HOLD_SECONDS, TimeUnit.SECONDS);
    }
  }

  /** The request was answered or abandoned. */
  void release() {
    if (receiving || expiry != null) { // small requests never take the semaphore's lock
      permit.release();
    }
    waiting = false;
    receiving = false;
    reserved = false;
    if (expiry != null) {
      expiry.cancel(false);
      expiry = null;
    }
  }
}
