package io.tidemark.server.transport.limits;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Counts the bytes of one request message, of a gRPC call or a page, that have arrived while the
 * rest has not: they wait in network buffers, and HTTP/2 windows don't bound them. A call with a
 * single request keeps it, so there they count until the call is over. This is the hard limit; the
 * transport applies backpressure to large requests well before it is reached.
 *
 * <p>Thread: the call's event loop.
 */
public final class InboundBytesLimiter extends ServerStreamTracer {
  private static final Context.Key<InboundBytesLimiter> KEY =
      Context.key("tidemark-arriving-bytes");

  /** What keeping a piece costs besides; a message in single bytes is no small one. */
  private static final int FRAME_OVERHEAD_BYTES = 512;

  private final Budget budget;
  private final boolean webSocket;
  private long bytes;
  private boolean retained;
  private @Nullable Runnable onOverflow;

  private InboundBytesLimiter(Budget budget, boolean webSocket) {
    this.webSocket = webSocket;
    this.budget = budget;
  }

  /** Has the call that starts now ended by {@code onOverflow} should the budget be used up. */
  public static void onLimitExceeded(Runnable onOverflow) {
    InboundBytesLimiter limiter = KEY.get();
    if (limiter != null) {
      limiter.onOverflow = onOverflow;
    }
  }

  /** As {@link #onLimitExceeded}, for a call that keeps the message it gets. */
  public static void retainUntilClose(Runnable onOverflow) {
    onLimitExceeded(onOverflow);
    InboundBytesLimiter limiter = KEY.get();
    if (limiter != null) {
      limiter.retained = true;
    }
  }

  @Override
  public Context filterContext(Context context) {
    return context.withValue(KEY, this);
  }

  /** A piece of the message has come. Whether there was room for it; it counts in any case. */
  public boolean record(long addedBytes) {
    long cost = addedBytes + FRAME_OVERHEAD_BYTES;
    bytes += cost;
    long limit =
        bytes > Budget.SMALL_MESSAGE_BYTES ? budget.maxBytes : budget.maxBytesForSmallMessages;
    boolean withinShare = !webSocket || budget.webSocketBytes.addAndGet(cost) <= limit / 4;
    return budget.bytes.addAndGet(cost) <= limit && withinShare;
  }

  @Override
  public void inboundWireSize(long addedBytes) {
    boolean withinLimit = record(addedBytes);
    Runnable callback = onOverflow;
    if (!withinLimit && callback != null) {
      onOverflow = null;
      callback.run();
    }
  }

  @Override
  public void inboundMessageRead(int sequence, long wireSize, long size) {
    if (!retained) {
      release();
    }
  }

  @Override
  public void streamClosed(io.grpc.Status status) {
    release();
  }

  /** The message is handed over or given up: its pieces are gone. */
  public void release() {
    budget.bytes.addAndGet(-bytes);
    if (webSocket) {
      budget.webSocketBytes.addAndGet(-bytes);
    }
    bytes = 0;
  }

  /**
   * The bytes that may arrive at a time, over all connections.
   *
   * <p>Full policy: refuse. The call whose bytes go beyond it ends with "too many requests"; those
   * of 64 KiB at most have half as much again, so that large ones don't shut them out. Thread-safe.
   */
  public static final class Budget extends ServerStreamTracer.Factory {
    private static final int SMALL_MESSAGE_BYTES = 64 * 1024;

    private final long maxBytes;
    private final long maxBytesForSmallMessages;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong webSocketBytes = new AtomicLong();

    /** A budget of so many bytes. */
    public Budget(long maxBytes) {
      this.maxBytes = maxBytes;
      this.maxBytesForSmallMessages = maxBytes + maxBytes / 2;
    }

    /** For a message that doesn't come in a gRPC call. */
    public InboundBytesLimiter newLimiter() {
      return new InboundBytesLimiter(this, false);
    }

    /** WebSockets bypass request admission, so together they get a quarter of the budget. */
    public InboundBytesLimiter newWebSocketLimiter() {
      return new InboundBytesLimiter(this, true);
    }

    /** Whether so much more could come now; nothing is set aside for it. */
    public boolean hasCapacityFor(long declaredBytes) {
      return declaredBytes <= SMALL_MESSAGE_BYTES || bytes.get() + declaredBytes <= maxBytes;
    }

    /** Bytes that count now. */
    public long usedBytes() {
      return bytes.get();
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
      return new InboundBytesLimiter(this, false);
    }
  }
}
