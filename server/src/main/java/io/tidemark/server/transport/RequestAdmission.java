package io.tidemark.server.transport;

import io.tidemark.api.flow.ClientAccount;
import io.tidemark.api.flow.ClientAccount.Usage;
import io.tidemark.server.transport.limits.ByteSemaphore;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory held by large requests (above 64 KiB) by pausing reads on one HTTP/2 stream or
 * HTTP/1.1 connection.
 *
 * <p>Once about 32 KiB of a request have arrived, its whole declared size is reserved from a
 * server-wide budget, {@link TransportLimits#maxAdmittedBytes}, so that half-received requests
 * cannot deadlock waiting for each other's memory. If that does not fit, reading continues while
 * the bytes actually received fit into a second, smaller budget, so clients that declare a large
 * size but send little cannot block others. If neither fits, reading pauses. The bytes stay counted
 * until the response is sent, or for at most 10 s after the request has arrived, which keeps the
 * proposal queue from overflowing.
 *
 * <p>When more than {@link TransportLimits#maxWaitingRequests} requests are paused, one from the
 * connection with the most is rejected. Confined to the connection's event loop.
 */
final class RequestAdmission {
  /** HTTP/2's initial flow-control window. Requests up to this size are never paused. */
  static final int WINDOW_BYTES = 65_535;

  /**
   * Bytes of a request after which the server decides whether to pause it: just under half a
   * window, the point at which Netty would send a WINDOW_UPDATE and let the client send more.
   */
  private static final int ADMISSION_THRESHOLD_BYTES =
      WINDOW_BYTES / 2 - GrpcFlowControl.PREFIX_BYTES;

  /**
   * Maximum time that a fully received request counts against the memory budget. Longer than the
   * default write timeout, but keeps long-lived calls, such as locks and streams, from holding the
   * budget indefinitely.
   */
  private static final long MAX_HOLD_SECONDS = 10;

  /** Pauses and resumes reading from the client. */
  interface Reader {
    void pause();

    void resume();

    /**
     * Called when memory is reserved for the request's whole declared size, so that the client can
     * send the remainder without being paused.
     */
    default void onReserved() {}

    /** Fails the paused request with "too many requests". */
    void reject();
  }

  private final TransportLimiters limiters;
  private final ByteSemaphore.Account account;
  private final ClientAccount client;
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
   * Creates the memory limiter for the large requests of one stream or connection.
   *
   * @param readBytes the bytes received on the whole connection, used to detect a stalled client;
   *     one stream's count would not do, because a client may send its requests one after another
   */
  RequestAdmission(
      TransportLimiters limiters,
      ByteSemaphore.Account account,
      ClientAccount client,
      ScheduledExecutorService eventLoop,
      LongSupplier readBytes,
      Reader reader) {
    this.limiters = limiters;
    this.account = account;
    this.client = client;
    this.eventLoop = eventLoop;
    this.reader = reader;
    this.permit = account.newPermit(readBytes, this::reject);
  }

  /** Returns whether a large request is still arriving and already holds or waits for memory. */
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
      client.add(Usage.REJECTIONS, 1);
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

  /**
   * Returns the request's bytes to the memory budget, after the response has been sent or the
   * request was abandoned.
   */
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
