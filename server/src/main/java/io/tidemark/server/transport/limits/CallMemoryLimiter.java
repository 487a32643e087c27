package io.tidemark.server.transport.limits;

import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/**
 * What open calls hold on the heap: their headers, which the transport and the calls keep, and a
 * fixed sum for everything else that belongs to a call.
 *
 * <p>Bound: bytes, over all connections; policy: the call that goes beyond it is refused before
 * anything of it is kept. Thread-safe.
 */
public final class CallMemoryLimiter {
  /** A call without its headers; a watch with its stream of HTTP/2 is the largest. */
  public static final int CALL_BYTES = 8 * 1024;

  private static final Pattern PROBE = Pattern.compile("/(livez|readyz|health)([/?].*)?");

  private final long bytesMax;
  private final AtomicLong bytes = new AtomicLong();

  public CallMemoryLimiter(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /**
   * Whether a request is a health probe of ordinary size. Those are never rejected for overload: a
   * member that fails them is restarted or taken out of service.
   *
   * @param bytes what the request would be counted with
   */
  public static boolean isProbe(CharSequence uri, long bytes) {
    return bytes <= 2 * CALL_BYTES && PROBE.matcher(uri).matches();
  }

  /** Whether there was room; then they have to be given back. */
  public boolean take(long more) {
    if (bytes.addAndGet(more) <= bytesMax) {
      return true;
    }
    giveBack(more);
    return false;
  }

  public void giveBack(long less) {
    bytes.addAndGet(-less);
  }

  /** Held now. */
  public long bytes() {
    return bytes.get();
  }
}
