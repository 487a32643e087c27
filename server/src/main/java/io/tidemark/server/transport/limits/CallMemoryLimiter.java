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
  public static final int CALL_OVERHEAD_BYTES = 8 * 1024;

  private static final Pattern PROBE_PATH = Pattern.compile("/(livez|readyz|health)([/?].*)?");

  private final long maxBytes;
  private final AtomicLong usedBytes = new AtomicLong();

  public CallMemoryLimiter(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Whether a request is a health probe of ordinary size. Those are never rejected for overload: a
   * member that fails them is restarted or taken out of service.
   *
   * @param requestBytes what the request would be counted with
   */
  public static boolean isProbe(CharSequence uri, long requestBytes) {
    return requestBytes <= 2 * CALL_OVERHEAD_BYTES && PROBE_PATH.matcher(uri).matches();
  }

  /** Whether there was room; then they have to be given back. */
  public boolean tryAcquire(long bytes) {
    if (usedBytes.addAndGet(bytes) <= maxBytes) {
      return true;
    }
    release(bytes);
    return false;
  }

  public void release(long bytes) {
    usedBytes.addAndGet(-bytes);
  }

  /** Held now. */
  public long usedBytes() {
    return usedBytes.get();
  }
}
