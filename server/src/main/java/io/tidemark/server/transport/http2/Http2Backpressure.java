package io.tidemark.server.transport.http2;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.tidemark.server.flow.ClientConnection;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.flow.Upload;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a burst of short calls in its client. The initial window of streams, which is what a call
 * can send before its {@link Upload} waits, is small while the connection has very many calls.
 * HEADERS frames have no flow control, so under pressure the socket is not read while the member is
 * working on many of its calls. Those finish without the client.
 *
 * <p>Confined to the connection's event loop.
 */
final class Http2Backpressure {
  /** The least time for which the window stays small. Each change visits all streams. */
  private static final long SMALL_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int MAX_CONNECTION_WINDOW_BYTES = 4 << 20;

  /** Under pressure, a connection may have one call in progress for this much of the free pool. */
  private static final int FREE_BYTES_PER_CALL = 256 * 1024;

  private static final int MIN_CALLS = 16;
  private static final long RECHECK_MILLIS = 2;

  private final Http2ConnectionHandler http2;
  private final ClientConnection connection;
  private final MemoryPool pool;

  /** The short calls that have arrived under pressure, and may not have a response yet. */
  private final Set<Http2Stream> inProgress = new LinkedHashSet<>(0);

  private int shortCalls;
  private int window = Upload.WINDOW_BYTES;
  private long loweredNanos;
  private boolean paused;

  Http2Backpressure(Http2ConnectionHandler http2, ClientConnection connection) {
    this.http2 = http2;
    this.connection = connection;
    this.pool = connection.memory().pool();
  }

  /** Called after gRPC has sent its own settings. */
  void start(ChannelHandlerContext ctx) {
    if (pool.isUnderPressure()) {
      advertise(ctx, Upload.SMALL_WINDOW_BYTES);
      ctx.flush();
    }
  }

  void onShortCallOpened(ChannelHandlerContext ctx) {
    shortCalls++;
    updateInitialWindow(ctx);
  }

  private void updateInitialWindow(ChannelHandlerContext ctx) {
    long windowBytes = (long) shortCalls * Upload.WINDOW_BYTES;
    boolean pressure = pool.isUnderPressure();
    long limit = pressure ? pool.spareBytesPerConnection() : pool.freeBytes() / 4;
    if (windowBytes > Math.max(limit, 2L * Upload.WINDOW_BYTES)) {
      advertise(ctx, Upload.SMALL_WINDOW_BYTES);
    } else if (window == Upload.SMALL_WINDOW_BYTES
        && !pressure
        && windowBytes < limit / 4
        && System.nanoTime() - loweredNanos >= SMALL_WINDOW_NANOS
        // Netty retains a SETTINGS frame until the client acknowledges it.
        && http2.decoder().flowController().initialWindowSize() == window) {
      advertise(ctx, Upload.WINDOW_BYTES);
    }
  }

  private void advertise(ChannelHandlerContext ctx, int bytes) {
    if (window != bytes) {
      window = bytes;
      loweredNanos = System.nanoTime();
      Http2Settings settings = new Http2Settings().initialWindowSize(bytes);
      var unused = http2.encoder().writeSettings(ctx, settings, ctx.newPromise());
    }
  }

  void onShortCallReceived(Http2Stream stream) {
    if (pool.isUnderPressure()) {
      inProgress.add(stream);
      if (!paused) {
        pauseWhileBacklogged();
      }
    }
  }

  void onShortCallClosed(Http2Stream stream) {
    shortCalls--;
    inProgress.remove(stream);
  }

  /** Polls, because Netty does not tell when a response begins, and so may need its client. */
  private void pauseWhileBacklogged() {
    long limit = Math.max(MIN_CALLS, pool.freeBytes() / FREE_BYTES_PER_CALL);
    if (inProgress.size() >= limit) {
      inProgress.removeIf(Http2Stream::isHeadersSent);
    }
    if (paused != (inProgress.size() >= limit)) {
      paused = !paused;
      connection.setPaused(paused);
    }
    if (paused) {
      Runnable recheck = this::pauseWhileBacklogged;
      var unused =
          connection.channel().eventLoop().schedule(recheck, RECHECK_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /** Resizes the connection's window shortly before Netty replenishes it. */
  void onData(ChannelHandlerContext ctx) {
    Http2LocalFlowController windows = http2.decoder().flowController();
    Http2Stream whole = http2.connection().connectionStream();
    if (windows.windowSize(whole) <= windows.initialWindowSize(whole) / 8 * 7) {
      updateInitialWindow(ctx);
      setConnectionWindow(ctx, 0);
    }
  }

  /** That window bounds what a client sends before it learns of a smaller initial window. */
  void setConnectionWindow(ChannelHandlerContext ctx, int admittedBytes) {
    long spare = Math.min(pool.spareBytesPerConnection(), MAX_CONNECTION_WINDOW_BYTES);
    int size = (int) Math.max(Upload.WINDOW_BYTES + admittedBytes, spare);
    setWindow(ctx, http2, http2.connection().connectionStream(), size);
  }

  /** Sets the size to which Netty replenishes a window. At size 0, it sends no WINDOW_UPDATE. */
  static void setWindow(
      ChannelHandlerContext ctx, Http2ConnectionHandler http2, Http2Stream stream, int size) {
    Http2LocalFlowController windows = http2.decoder().flowController();
    try {
      windows.incrementWindowSize(stream, size - windows.initialWindowSize(stream));
    } catch (Http2Exception e) {
      http2.onError(ctx, false, e);
    }
  }
}
