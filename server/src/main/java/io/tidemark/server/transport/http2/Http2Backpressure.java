package io.tidemark.server.transport.http2;

import static io.tidemark.server.transport.limits.RequestAdmission.SMALL_WINDOW_BYTES;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import io.tidemark.server.transport.limits.CallKind;
import io.tidemark.server.transport.limits.ClientConnection;
import io.tidemark.server.transport.limits.RequestAdmission;
import io.tidemark.server.transport.limits.TransportLimiters;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the backlog of a gRPC connection in its client, by adjusting two HTTP/2 settings (RFC 9113,
 * section 6.5.2).
 *
 * <ul>
 *   <li>{@code MAX_CONCURRENT_STREAMS} is the connection's long-lived streams plus an allowance for
 *       short calls, so that the former never block the latter. The allowance doubles while the
 *       client uses it.
 *   <li>{@code INITIAL_WINDOW_SIZE} is what a call can send before {@link RequestAdmission} can
 *       pause it. A larger request takes another round trip.
 * </ul>
 *
 * <p>Both are lowered when the connection holds more than its fair share of a pool that is under
 * pressure, and from the start if that share is small. The pool, and not the stream limit, bounds a
 * client that ignores them. They are lifted for good by the first request that is not gRPC, because
 * some HTTP clients fail at the stream limit instead of waiting.
 *
 * <p>Confined to the connection's event loop.
 */
public final class Http2Backpressure {
  /** The allowance of a new connection, which is the least that RFC 9113 recommends. */
  public static final int INITIAL_CALLS = 100;

  private static final int MIN_CALLS = 4;

  /** The allowance that any connection can reach while there is no pressure. */
  private static final int SPARE_CALLS = 16 * INITIAL_CALLS;

  /** The largest window that grpc-go, and thus etcd, grants. */
  private static final int MAX_CONNECTION_WINDOW_BYTES = 16 << 20;

  /** Netty retains a SETTINGS frame until the client acknowledges it. */
  private static final int MAX_UNACKNOWLEDGED = 8;

  /** The least time between two changes of the window, each of which visits all streams. */
  private static final long SMALL_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Http2ConnectionHandler http2;
  private final ClientConnection connection;
  private final TransportLimiters limiters;
  private final int maxStreams;

  private int longLivedStreams;
  private int shortCalls;
  private int allowance = INITIAL_CALLS;
  private int window = RequestAdmission.WINDOW_BYTES;
  private long loweredNanos;
  private boolean lifted;

  /**
   * gRPC's C core, as in Python, fails or hangs when the limit falls. Assumed until the first call.
   */
  private boolean keepsStreamLimit = true;

  private boolean identified;

  // gRPC sends the first SETTINGS frame.
  private int advertisedStreams;
  private int advertisedWindow = window;
  private int unacknowledged = 1;

  /**
   * Creates the settings of a new connection.
   *
   * @param maxStreams the value of {@code --max-concurrent-streams}, which is enforced
   */
  Http2Backpressure(Http2ConnectionHandler http2, ClientConnection connection, int maxStreams) {
    this.http2 = http2;
    this.connection = connection;
    this.limiters = connection.limiters();
    this.maxStreams = maxStreams;
    this.advertisedStreams = Math.min(maxStreams, INITIAL_CALLS);
    http2.connection().remote().maxActiveStreams(maxStreams);
  }

  /** Called after gRPC has sent its own settings. */
  void start(ChannelHandlerContext ctx) {
    if (limiters.fairShareBytes() < RequestAdmission.WINDOW_BYTES) {
      lower();
      advertise(ctx);
      ctx.flush();
    }
  }

  void onStreamOpened(
      ChannelHandlerContext ctx, Http2Headers headers, boolean grpc, boolean longLived) {
    if (!identified) {
      identified = true;
      // An idle connection keeps its allowance while more connect, so it starts far below its
      // share.
      allowance = Math.min(allowance, Math.max(2 * MIN_CALLS, fairCalls() / 8));
      keepsStreamLimit = AsciiString.contains(headers.get(HttpHeaderNames.USER_AGENT), "grpc-c/");
    }
    count(longLived, 1);
    lifted |= !grpc;
    if (shortCalls > allowance / 2) {
      int limit = Math.max(fairCalls(), limiters.isUnderPressure() ? 0 : SPARE_CALLS);
      allowance = Math.max(allowance, Math.min(2 * allowance, limit));
    }
    update(ctx);
  }

  void onStreamClosed(boolean longLived) {
    count(longLived, -1);
  }

  private void count(boolean longLived, int delta) {
    longLivedStreams += longLived ? delta : 0;
    shortCalls += longLived ? 0 : delta;
  }

  /** Called when the connection holds more than before. */
  void update(ChannelHandlerContext ctx) {
    if (limiters.isUnderPressure() && connection.shortCallBytes() > limiters.fairShareBytes()) {
      lower();
    }
    advertise(ctx);
  }

  /** Restores the window if a request was larger, and there is plenty of memory again. */
  void onRequestAdmitted(ChannelHandlerContext ctx, int remainingBytes) {
    setConnectionWindow(ctx, remainingBytes);
    if (window == SMALL_WINDOW_BYTES
        && System.nanoTime() - loweredNanos >= SMALL_WINDOW_NANOS
        && limiters.hasSpare((long) shortCalls * RequestAdmission.WINDOW_BYTES)) {
      window = RequestAdmission.WINDOW_BYTES;
      advertise(ctx);
    }
  }

  void onAcknowledged(ChannelHandlerContext ctx) {
    unacknowledged = Math.max(0, unacknowledged - 1);
    http2.connection().remote().maxActiveStreams(maxStreams);
    advertise(ctx);
  }

  /** Resizes the connection's window shortly before Netty replenishes it. */
  void onData(ChannelHandlerContext ctx) {
    Http2LocalFlowController windows = http2.decoder().flowController();
    Http2Stream whole = http2.connection().connectionStream();
    if (windows.windowSize(whole) <= windows.initialWindowSize(whole) / 8 * 7) {
      setConnectionWindow(ctx, 0);
    }
  }

  /** That window bounds what a client sends before it learns of lower settings. */
  private void setConnectionWindow(ChannelHandlerContext ctx, int admittedBytes) {
    long share = Math.min(limiters.fairShareBytes() / 2, MAX_CONNECTION_WINDOW_BYTES);
    int size = (int) Math.max(RequestAdmission.WINDOW_BYTES + admittedBytes, share);
    setWindow(ctx, http2.connection().connectionStream(), size);
  }

  /** Sets the size to which Netty replenishes a window. At size 0, it sends no WINDOW_UPDATE. */
  void setWindow(ChannelHandlerContext ctx, Http2Stream stream, int size) {
    Http2LocalFlowController windows = http2.decoder().flowController();
    try {
      windows.incrementWindowSize(stream, size - windows.initialWindowSize(stream));
    } catch (Http2Exception e) {
      http2.onError(ctx, false, e);
    }
  }

  /**
   * Returns an equal share of the waiting calls that fill 3/8 of their room. It is generous,
   * because a new keep-alive stream waits behind the calls that its client has to hold back.
   */
  private int fairCalls() {
    return (int)
        Math.max(
            MIN_CALLS,
            3 * limiters.fairShareBytes() / (CallKind.SHORT.heapBytes() + SMALL_WINDOW_BYTES));
  }

  private void lower() {
    allowance = Math.min(allowance, fairCalls());
    window = SMALL_WINDOW_BYTES;
    loweredNanos = System.nanoTime();
  }

  /** Sends the settings if they differ considerably from those that the client has. */
  private void advertise(ChannelHandlerContext ctx) {
    // The second term lets a client open many streams in few round trips.
    int wanted = allowance + longLivedStreams / 16;
    int streams = lifted ? maxStreams : Math.min(maxStreams, longLivedStreams + wanted);
    streams = keepsStreamLimit ? Math.max(streams, advertisedStreams) : streams;
    int bytes = lifted ? RequestAdmission.WINDOW_BYTES : window;
    int available = advertisedStreams - longLivedStreams;
    boolean similar = !lifted && available > wanted * 2 / 3 && available < 2 * wanted;
    if (unacknowledged >= MAX_UNACKNOWLEDGED
        || (bytes == advertisedWindow && (similar || streams == advertisedStreams))) {
      return;
    }
    Http2Settings settings = new Http2Settings().maxConcurrentStreams(streams);
    if (bytes != advertisedWindow) {
      settings.initialWindowSize(bytes);
    }
    advertisedStreams = streams;
    advertisedWindow = bytes;
    unacknowledged++;
    var unused = http2.encoder().writeSettings(ctx, settings, ctx.newPromise());
  }
}
