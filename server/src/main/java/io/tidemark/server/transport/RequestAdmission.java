package io.tidemark.server.transport;

import io.tidemark.server.transport.limits.ByteSemaphore;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies backpressure to the large requests of one HTTP/2 stream or HTTP/1.1 connection. A request
 * holds no memory permit until half of its first flow-control window has arrived. Its whole
 * declared size is then reserved if possible, so that partially received requests cannot deadlock.
 * Otherwise the request continues while it can borrow spare capacity for the bytes actually
 * received. Clients that declare a large size but send little can thus exhaust the reservations but
 * cannot block other clients. The permit is held until the response is sent, which keeps the
 * proposal queue from overflowing.
 *
 * <p>Bounded by {@link TransportLimits#maxAdmittedBytes}; when that is exhausted, requests wait.
 * When more than {@link TransportLimits#maxWaitingRequests} are waiting, one from the connection
 * with the most waiters is rejected. Confined to the connection's event loop.
 */
final class RequestAdmission {
  /** HTTP/2's initial flow-control window. Requests up to this size are never paused. */
  static final int WINDOW_BYTES = 65_535;

  /**
   * Netty replenishes a window when half of it is consumed, so admission is decided just before
   * that point.
   */
  private static final int ADMISSION_THRESHOLD_BYTES =
      WINDOW_BYTES / 2 - GrpcFlowControl.PREFIX_BYTES;

  /**
   * Maximum time that a permit is held after its request has arrived. Longer than the default write
   * timeout, but keeps long-lived calls, such as locks and streams, from holding a reservation
   * indefinitely.
   */
  private static final long MAX_HOLD_SECONDS = 10;

  /** Pauses and resumes reading from the client. */
  interface Reader {
    void pause();

    void resume();

    /**
     * Called when the whole request is reserved, so that the client can send the remainder without
     * further checks.
     */
    default void onReserved() {}

    /** Fails the paused request with "too many requests". */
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
   * Creates the admission control for one stream or connection.
   *
   * @param readBytes the bytes received on the whole connection; a client may send its requests one
   *     after another, so a single stream's progress cannot show whether the client has stalled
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

  /** Returns whether a request is subject to admission and has not been fully received. */
  boolean isReceiving() {
    return receiving;
  }

  /**
   * Records the progress of the current request. May pause the reader.
   *
   * @param bytes the bytes of the request received so far
   * @param declared the declared size of the request
   */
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

  /** Called when the last byte of a request of any size has arrived. */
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

  /** Releases the permit after the response has been sent or the request was abandoned. */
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
