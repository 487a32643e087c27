package io.tidemark.server.transport.limits;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.tidemark.api.flow.ClientAccount;
import io.tidemark.api.flow.ClientAccount.Usage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Charges the partially received message of one gRPC call or HTTP request to a shared {@link
 * Budget}. Such bytes occupy network buffers and are not bounded by HTTP/2 flow control. A unary
 * call retains its request, so its bytes stay charged until the call ends. This is the hard limit;
 * the transport applies backpressure to large requests well before it is reached.
 *
 * <p>Confined to the call's event loop.
 */
public final class InboundBytesLimiter extends ServerStreamTracer {
  private static final Context.Key<InboundBytesLimiter> KEY = Context.key("tidemark-inbound-bytes");

  /**
   * Overhead charged per received chunk, so that a message sent in tiny frames does not count as
   * small.
   */
  private static final int FRAME_OVERHEAD_BYTES = 512;

  /**
   * Messages up to this size are exempt from their client's share, so that its flood of requests
   * does not end its keep-alive and watch streams.
   */
  private static final int EXEMPT_MESSAGE_BYTES = 2048;

  private final Budget budget;
  private final boolean webSocket;

  /** Null for a WebSocket, and for a gRPC call that has not started. */
  private @Nullable ClientAccount client;

  /** The account of the connection while the call is charged to its user; otherwise null. */
  private @Nullable ClientAccount connection;

  private long bytes;
  private boolean retained;
  private boolean rejected;
  private @Nullable Runnable onOverflow;

  private InboundBytesLimiter(Budget budget, boolean webSocket) {
    this.webSocket = webSocket;
    this.budget = budget;
  }

  /**
   * Sets the callback that must end the current gRPC call if the budget is exceeded. Call while the
   * call is starting.
   */
  public static void onLimitExceeded(Runnable onOverflow) {
    InboundBytesLimiter limiter = KEY.get();
    if (limiter != null) {
      limiter.onOverflow = onOverflow;
    }
  }

  /** Like {@link #onLimitExceeded}, but also keeps the message charged until the call closes. */
  public static void retainUntilClose(Runnable onOverflow) {
    onLimitExceeded(onOverflow);
    InboundBytesLimiter limiter = KEY.get();
    if (limiter != null) {
      limiter.retained = true;
    }
  }

  /**
   * Charges the memory of the current gRPC call to its client. The transport has charged it to the
   * connection, because it does not know the user.
   *
   * @return false if the call must be rejected, because it has exceeded a limit or exceeds the
   *     client's share of one
   */
  public static boolean tryChargeTo(ClientAccount caller) {
    InboundBytesLimiter limiter = KEY.get();
    return limiter == null || (!limiter.rejected && limiter.moveTo(caller));
  }

  private boolean moveTo(ClientAccount caller) {
    ClientAccount previous = client;
    if (previous == null || previous == caller) {
      return true;
    }
    previous.recordUser(caller);
    connection = previous;
    client = caller;
    previous.add(Usage.INBOUND_BYTES, -bytes);
    caller.add(Usage.INBOUND_BYTES, bytes);
    boolean admitted =
        budget.callMemory.transfer(previous, caller) && isWithinShare(caller, budget.bytes.get());
    if (!admitted) {
      release();
    }
    return admitted;
  }

  private boolean isWithinShare(ClientAccount account, long totalBytes) {
    long otherMessages = account.get(Usage.INBOUND_BYTES) - bytes;
    return bytes <= EXEMPT_MESSAGE_BYTES
        || otherMessages <= Budget.SMALL_MESSAGE_BYTES
        || ClientAccount.isWithinShare(otherMessages, budget.maxBytes - totalBytes);
  }

  @Override
  public void serverCallStarted(ServerCallInfo<?, ?> call) {
    ClientAccount caller = budget.clientOf.apply(call.getAttributes());
    caller.add(Usage.INBOUND_BYTES, bytes);
    client = caller;
  }

  @Override
  public Context filterContext(Context context) {
    return context.withValue(KEY, this);
  }

  /**
   * Counts a received chunk against the server-wide limit and returns false if that is now
   * exceeded. The chunk is counted in either case.
   */
  public boolean record(long addedBytes) {
    long cost = addedBytes + FRAME_OVERHEAD_BYTES;
    bytes += cost;
    long limit =
        bytes > Budget.SMALL_MESSAGE_BYTES ? budget.maxBytes : budget.maxBytesForSmallMessages;
    long total = budget.bytes.addAndGet(cost);
    boolean withinShare = !webSocket || budget.webSocketBytes.addAndGet(cost) <= limit / 4;
    if (client != null) {
      client.add(Usage.INBOUND_BYTES, cost);
      withinShare = isWithinShare(client, total);
    }
    return total <= limit && withinShare;
  }

  @Override
  public void inboundWireSize(long addedBytes) {
    boolean withinLimit = rejected || record(addedBytes);
    Runnable callback = onOverflow;
    if (!withinLimit && callback != null) {
      // The call ends in a later task. Until then its bytes must not get other clients' calls
      // rejected.
      rejected = true;
      release();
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
    if (connection != null && client != null) {
      budget.callMemory.transfer(client, connection); // the transport releases it from there
    }
    connection = null;
    client = null;
  }

  /** Releases all charged bytes, after the message has been delivered or discarded. */
  public void release() {
    budget.bytes.addAndGet(-bytes);
    if (client != null) {
      client.add(Usage.INBOUND_BYTES, -bytes);
    }
    if (webSocket) {
      budget.webSocketBytes.addAndGet(-bytes);
    }
    bytes = 0;
  }

  /**
   * The limit on partially received bytes across all connections.
   *
   * <p>A call that exceeds it, or its client's {@linkplain ClientAccount#isWithinShare share} of
   * it, fails with "too many requests". Messages of up to 64 KiB from clients that hold little may
   * use an extra 50%, so that large messages cannot starve them. Thread-safe.
   */
  public static final class Budget extends ServerStreamTracer.Factory {
    private static final int SMALL_MESSAGE_BYTES = 64 * 1024;

    private final Function<Attributes, ClientAccount> clientOf;
    private final CallMemoryLimiter callMemory;
    private final long maxBytes;
    private final long maxBytesForSmallMessages;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong webSocketBytes = new AtomicLong();

    /**
     * Creates the budget.
     *
     * @param clientOf returns the account of the connection of a gRPC call with the given
     *     attributes
     */
    public Budget(
        long maxBytes, CallMemoryLimiter callMemory, Function<Attributes, ClientAccount> clientOf) {
      this.callMemory = callMemory;
      this.clientOf = clientOf;
      this.maxBytes = maxBytes;
      this.maxBytesForSmallMessages = maxBytes + maxBytes / 2;
    }

    /** Creates a limiter for a request that is not a gRPC call. */
    public InboundBytesLimiter newLimiter(ClientAccount client) {
      InboundBytesLimiter limiter = new InboundBytesLimiter(this, false);
      limiter.client = client;
      return limiter;
    }

    /**
     * Creates a limiter for a WebSocket. Unlike large HTTP and gRPC requests, WebSocket messages
     * are not paused when memory is short, so together they may use only a quarter of the budget.
     */
    public InboundBytesLimiter newWebSocketLimiter() {
      return new InboundBytesLimiter(this, true);
    }

    /** Returns whether a message of the declared size would currently fit. Reserves nothing. */
    public boolean hasCapacityFor(long declaredBytes) {
      return declaredBytes <= SMALL_MESSAGE_BYTES || bytes.get() + declaredBytes <= maxBytes;
    }

    /** Returns the bytes currently charged. */
    public long usedBytes() {
      return bytes.get();
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
      return new InboundBytesLimiter(this, false);
    }
  }
}
