package io.tidemark.server.transport.limits;

import io.tidemark.api.flow.ClientAccount;
import io.tidemark.api.flow.ClientAccount.Usage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/**
 * Limits the heap held by open calls across all connections. Each call is charged for its headers,
 * which the transport and the call retain, plus a fixed overhead.
 *
 * <p>A call that would exceed the limit, or its client's {@linkplain ClientAccount#isWithinShare
 * share} of it, is rejected before any of its state is retained. Thread-safe.
 */
public final class CallMemoryLimiter {
  /**
   * Estimated heap per call, excluding headers. Sized for the largest case, a watch and its HTTP/2
   * stream.
   */
  public static final int CALL_OVERHEAD_BYTES = 8 * 1024;

  private static final Pattern PROBE_PATH = Pattern.compile("/(livez|readyz|health)([/?].*)?");

  private final long maxBytes;
  private final AtomicLong usedBytes = new AtomicLong();

  public CallMemoryLimiter(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /**
   * Returns whether a request is a health probe of normal size. Probes are exempt from the limit,
   * because a member that fails them is restarted or taken out of service.
   *
   * @param requestBytes the bytes that the request would be charged
   */
  public static boolean isProbe(CharSequence uri, long requestBytes) {
    return requestBytes <= 2 * CALL_OVERHEAD_BYTES && PROBE_PATH.matcher(uri).matches();
  }

  /**
   * Acquires the bytes if they fit within the limit. After a successful call, the caller must
   * {@link #release} them.
   *
   * <p>The user of the call is not known yet, so the share of the connection's only user so far
   * applies. A rejection after {@link #transfer} comes too late for a burst over many connections,
   * because the calls hold their memory until the event loop has read all of them and writes the
   * rejections.
   *
   * @param client the account of the connection
   */
  public boolean tryAcquire(ClientAccount client, long bytes) {
    ClientAccount user = client.soleUserOrSelf();
    long held = client.get(Usage.CALL_BYTES) + (user == client ? 0 : user.get(Usage.CALL_BYTES));
    if (ClientAccount.isWithinShare(held, maxBytes - usedBytes.addAndGet(bytes))) {
      client.add(Usage.CALL_BYTES, bytes);
      return true;
    }
    usedBytes.addAndGet(-bytes);
    user.add(Usage.REJECTIONS, 1);
    return false;
  }

  public void release(ClientAccount client, long bytes) {
    client.add(Usage.CALL_BYTES, -bytes);
    usedBytes.addAndGet(-bytes);
  }

  /**
   * Moves the fixed overhead of an open call to another account, and returns whether that is within
   * its share.
   */
  boolean transfer(ClientAccount from, ClientAccount to) {
    boolean withinShare =
        ClientAccount.isWithinShare(
            to.get(Usage.CALL_BYTES), Math.max(0, maxBytes - usedBytes.get()));
    from.add(Usage.CALL_BYTES, -CALL_OVERHEAD_BYTES);
    to.add(Usage.CALL_BYTES, CALL_OVERHEAD_BYTES);
    return withinShare;
  }

  public long usedBytes() {
    return usedBytes.get();
  }
}
