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
 * <p>Bound: {@link TransportLimits#maxAdmittedBytes}. Policy: wait; when more than {@link
 * TransportLimits#maxWaitingRequests} requests wait, reject one of the connection with the most.
 * Thread: the connection's event loop.
 */
final class RequestAdmission {
  /** HTTP/2's initial flow-control window. A request of up to this size is never held back. */
  static final int WINDOW_BYTES = 65_535;

  /** Netty replenishes a window when half of it is used; a request asks just before that. */
  private static final int ADMISSION_THRESHOLD_BYTES =
      WINDOW_BYTES / 2 - GrpcFlowControl.PREFIX_BYTES;

  /** Longer than a write takes by default. Locks and streams must not keep a reservation. */
  private static final long MAX_HOLD_SECONDS = 10;

  /** Stops and resumes reading from the client. */
  interface Reader {
    void pause();

    void resume();

    /** The whole request is reserved, so the client may send the rest at once. */
    default void onReserved() {}

    /** Ends the paused request with "too many requests". */
    void reject();
  }

  private final TransportLimiters limiters;
  private final ByteSemaphore.Account account;
  private final ScheduledExecutorService eventLoop;
  private final Reader reader;
  private final ByteSemaphore.Permit permit;
  private long declaredBytes;
  private long receivedBytes;
  private boolean receiving;
  private boolean waiting;
  private boolean reserved;
  private @Nullable Future<?> expiry;

  /**
   * @param readBytes what the connection has received. A client may send its requests one after
   *     another, so the progress of a single stream would not tell a stalled client.
   */
  RequestAdmission(
      TransportLimiters limiters,
      ByteSemaphore.Account account,
      ScheduledExecutorService eventLoop,
      LongSupplier readBytes,
      Reader reader) {
    this.limiters = limiters;
    this.account = account;
    this.eventLoop = eventLoop;
    this.reader = reader;
    this.permit = account.newPermit(readBytes, this::reject);
  }

  /** Whether a request has asked for admission and has not been received completely. */
  boolean isReceiving() {
    return receiving;
  }

  /** So many bytes of a request of the declared size have arrived. May pause the reader. */
  void onBytesReceived(long bytes, long declared) {
    if (declared <= WINDOW_BYTES || bytes < ADMISSION_THRESHOLD_BYTES) {
      return;
    }
    if (!receiving) {
      release();
      receiving = true;
      permit.beginTransfer();
    }
    receivedBytes = bytes;
    declaredBytes = declared;
    admit();
  }

  private void admit() {
    if (!receiving || reserved) {
      return;
    }
    if (!permit.reserve(declaredBytes, receivedBytes, this::admit)) {
      if (!waiting) {
        waiting = true;
        permit.endTransfer();
        reader.pause();
      }
      account.limitWaiters(limiters.maxWaitingRequests());
      return;
    }
    if (waiting) {
      waiting = false;
      permit.beginTransfer();
      reader.resume();
    }
    if (permit.isReserved()) {
      reserved = true;
      reader.onReserved();
    }
  }

  private void reject() {
    if (waiting) {
      release();
      reader.reject();
    }
  }

  /** The last byte of a request, large or not, has arrived. */
  void onRequestComplete() {
    if (waiting) {
      release();
      reader.resume();
    } else if (receiving) {
      receiving = false;
      permit.endTransfer();
      expiry = eventLoop.schedule(this::release, MAX_HOLD_SECONDS, TimeUnit.SECONDS);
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
