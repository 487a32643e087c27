package io.tidemark.server.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpContentException;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.timeout.ReadTimeoutException;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import io.tidemark.server.flow.CallKind;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.ClientConnection;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.flow.Upload;
import io.tidemark.server.http.WebSocket;
import io.tidemark.server.rpc.ConnectionOwners;
import io.tidemark.server.rpc.MethodRegistry;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Limits the request that an HTTP/1.1 connection or HTTP/2 stream is currently receiving. Sits
 * before the {@link HttpObjectAggregator}, which buffers the body, and charges the body, and what
 * the codec holds, to the pool. A rejected request is replaced by one with a decoder failure, so
 * that its error response is sent in order, and all later input is discarded.
 *
 * <p>A large body is read only as far as {@link Upload} allows. Only the headers have a time limit:
 * as in gRPC, a body may take as long as its client wants. The idle timeout applies between
 * requests. Confined to the connection's event loop.
 */
final class HttpRequestLimiter extends ChannelDuplexHandler {
  /** The codec keeps a buffer for its longest line. A connection may stay open with this much. */
  private static final int MAX_RETAINED_LINE_BYTES = 8 * 1024;

  /** The codec gets lines in slices of this size, which reveals how long they are. */
  private static final int SLICE_BYTES = 4 * 1024;

  private final int maxBodyBytes;
  private final ClientConnection connection;
  private final MethodRegistry methods;
  private final Upload upload;
  private final Charge codecBytes;
  private final TransportConfig.Timeouts timeouts;
  private @Nullable ChannelHandlerContext handlerContext;
  private @Nullable Future<?> timer;

  /** The bytes of lines that the codec has got since it last decoded something. */
  private int undecodedBytes;

  private boolean longLine;
  private boolean longLived;
  private boolean discarding;
  private int headerFields;
  private long bodyBytes;
  private long declaredBytes;
  private boolean countsRawBytes;
  private boolean receiving;
  private boolean receivingBody;
  private boolean responding;
  private boolean rejected;
  private boolean paused;

  HttpRequestLimiter(
      ClientConnection connection,
      MethodRegistry methods,
      int maxBodyBytes,
      TransportConfig.Timeouts timeouts) {
    this.maxBodyBytes = maxBodyBytes;
    this.connection = connection;
    this.methods = methods;
    this.upload = new Upload(connection.memory(), this::resume);
    this.codecBytes = connection.memory().newBufferCharge();
    this.timeouts = timeouts;
  }

  /**
   * Returns a handler to install before the HTTP codec, so that headers also count toward the
   * memory and time limits.
   */
  ChannelHandler rawBytesCounter() {
    countsRawBytes = true;
    return new RawBytesCounter();
  }

  /** Returns a factory whose headers are charged while the codec collects them. */
  HttpHeadersFactory charging(DefaultHttpHeadersFactory factory) {
    return factory.withNameValidator(name -> {
      factory.getNameValidator().validateName(name);
      int before = CallKind.fieldOverheadBytes(headerFields++);
      codecBytes.add(rejected ? 0 : CallKind.fieldOverheadBytes(headerFields) - before);
      if (connection.memory().isClosed()) {
        throw new TooLongHttpHeaderException();
      }
    });
  }

  ConnectionMemory memory() {
    return connection.memory();
  }

  /** Returns whether the codec may hold a large buffer, so that it must be discarded. */
  boolean hadLongLine() {
    return longLine;
  }

  /** Frees the codec's buffers after the last request of a connection. */
  void discardInput(ChannelPipeline pipeline) {
    HttpServerCodec codec = pipeline.get(HttpServerCodec.class);
    if (codec != null && !discarding) {
      discarding = true;
      codec.removeInboundHandler();
    }
  }

  /** Switches an upgraded connection to the WebSocket codec, with the same limits. */
  WebSocket upgrade(ChannelPipeline pipeline, Consumer<ChannelFuture> onClose) {
    pipeline.remove(RawBytesCounter.class);
    return new WebSocketConnection(pipeline, maxBodyBytes, connection.memory(), onClose);
  }

  /** Suspends the timeouts while a request is being handled. */
  void onResponseStarted() {
    responding = true;
    cancelTimer();
  }

  /** Called when the handler has a response, which the client may take any time to read. */
  void onResponseReady() {
    // While a request is arriving, the turn belongs to that next, pipelined request.
    if (!upload.isArriving()) {
      upload.endTurn();
    }
  }

  /**
   * Called when the last part of a response has been queued for writing. The client must read it
   * within the idle timeout.
   */
  void onResponseSent() {
    scheduleTimer(timeouts.idle().toNanos(), this::closeIdle);
  }

  /**
   * Restarts the read or idle timeout when all responses are written and the connection stays open.
   */
  void onIdle() {
    responding = false;
    if (receivingBody) {
      cancelTimer();
    } else if (receiving) {
      scheduleTimer(timeouts.headers().toNanos(), this::onHeadersTimeout);
    } else {
      scheduleTimer(timeouts.idle().toNanos(), this::closeIdle);
    }
  }

  private void resume() {
    boolean wasPaused = paused;
    paused = false;
    if (wasPaused && !responding) {
      setAutoRead(true);
    }
  }

  private void setAutoRead(boolean on) {
    ChannelHandlerContext ctx = handlerContext;
    if (ctx != null) {
      ctx.channel().config().setAutoRead(on);
    }
  }

  /**
   * Drops read requests while the body waits for its turn. Turning auto-read off is not enough,
   * because {@code HttpObjectAggregator} requests a read whenever a body is incomplete.
   */
  @Override
  public void read(ChannelHandlerContext ctx) {
    if (paused) {
      setAutoRead(false);
    } else {
      ctx.read();
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    handlerContext = ctx;
    beginRequest();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    cleanUp();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    cleanUp();
    ctx.fireChannelInactive();
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    undecodedBytes = 0;
    if (rejected || discarding || connection.memory().isClosed()) {
      ReferenceCountUtil.release(message);
      return;
    }
    if (!tryAccount(message)) {
      ReferenceCountUtil.release(message);
      rejectWith(ctx, new TooLongHttpContentException());
      return;
    }
    boolean last = message instanceof LastHttpContent;
    if (last) {
      upload.retainAtMost(0); // the next handler charges the whole request
      upload.onComplete(() -> true);
      if (longLived || responding) {
        upload.endTurn(); // its response may depend on a client
      }
    }
    ctx.fireChannelRead(
        message instanceof HttpContent chunk && !last ? retainable(chunk) : message);
    if (last && !rejected) {
      onRequestComplete();
    }
  }

  private HttpContent retainable(HttpContent chunk) {
    HttpContent copy = chunk.replace(Upload.copyToHeap(chunk.content()));
    chunk.release();
    return copy;
  }

  /** Accounts for a message, and returns false if the body is too large. */
  private boolean tryAccount(Object message) {
    if (message instanceof HttpRequest request) {
      declaredBytes = declaredLength(request);
      bodyBytes = 0;
      receivingBody = true;
      if (!responding) {
        cancelTimer();
      }
      longLived = CallKind.of(request.uri()).longLived();
      ConnectionOwners.onHttpRequest(methods, connection, request.headers()::get);
      if (declaredBytes > maxBodyBytes) {
        return false;
      }
    }
    if (!(message instanceof HttpContent content)) {
      return true;
    }
    int addedBytes = content.content().readableBytes();
    bodyBytes += addedBytes;
    if (bodyBytes > maxBodyBytes) {
      return false;
    }
    if (countsRawBytes) {
      codecBytes.set(Math.max(0, codecBytes.bytes() - addedBytes));
    }
    if (addedBytes > 0) {
      upload.onChunk(addedBytes);
    }
    // A chunked body declares no length, so once it exceeds 64 KiB, it counts as the largest.
    boolean unbounded = declaredBytes == 0 && bodyBytes > Upload.WINDOW_BYTES;
    boolean pressure = connection.memory().pool().isUnderPressure();
    upload.onProgress(
        bodyBytes,
        unbounded ? maxBodyBytes : declaredBytes,
        pressure ? Upload.SMALL_WINDOW_BYTES : Upload.WINDOW_BYTES);
    if (upload.isWaiting() && !(content instanceof LastHttpContent)) {
      paused = true;
      setAutoRead(false);
    }
    return true;
  }

  private static long declaredLength(HttpRequest request) {
    try {
      return HttpUtil.getContentLength(request, 0L);
    } catch (NumberFormatException unreadable) {
      return 0;
    }
  }

  private void recordBytes(int addedBytes) {
    if (!receiving) {
      beginRequest();
    }
    codecBytes.add(addedBytes);
  }

  private void beginRequest() {
    receiving = true;
    if (!responding) {
      scheduleTimer(timeouts.headers().toNanos(), this::onHeadersTimeout);
    }
  }

  private void onRequestComplete() {
    receiving = false;
    receivingBody = false;
    declaredBytes = 0;
    headerFields = 0;
    codecBytes.release();
    paused = false;
    if (!responding) {
      onIdle();
    }
  }

  private void onHeadersTimeout() {
    ChannelHandlerContext ctx = handlerContext;
    if (ctx != null) {
      rejectWith(ctx, ReadTimeoutException.INSTANCE);
    }
  }

  private void rejectWith(ChannelHandlerContext ctx, Exception cause) {
    rejected = true;
    cleanUp();
    // Removing the aggregator releases the partial body.
    ctx.pipeline().remove(HttpObjectAggregator.class);
    FullHttpRequest rejection =
        new DefaultFullHttpRequest(
            HttpVersion.HTTP_1_1, HttpMethod.GET, "/", Unpooled.EMPTY_BUFFER);
    rejection.setDecoderResult(DecoderResult.failure(cause));
    ctx.fireChannelRead(rejection);
  }

  private void closeIdle() {
    ChannelHandlerContext ctx = handlerContext;
    if (ctx != null) {
      var unused = ctx.close();
    }
  }

  private void cleanUp() {
    cancelTimer();
    upload.release();
    codecBytes.release();
    paused = false;
  }

  private void cancelTimer() {
    Future<?> scheduled = timer;
    timer = null;
    if (scheduled != null) {
      scheduled.cancel(false);
    }
  }

  private void scheduleTimer(long nanos, Runnable task) {
    cancelTimer();
    ChannelHandlerContext ctx = handlerContext;
    if (ctx != null && !rejected) {
      timer = ctx.executor().schedule(task, nanos, TimeUnit.NANOSECONDS);
    }
  }

  private final class RawBytesCounter extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      ByteBuf buffer = (ByteBuf) message;
      for (boolean first = true; buffer.isReadable() && !rejected && !discarding; first = false) {
        if (first || !receiving) {
          recordBytes(buffer.readableBytes());
        }
        long remainingBody = Math.max(0, declaredBytes - bodyBytes);
        long limit = remainingBody > 0 ? remainingBody : longLine ? Long.MAX_VALUE : SLICE_BYTES;
        int size = (int) Math.min(buffer.readableBytes(), limit);
        undecodedBytes += remainingBody > 0 ? 0 : size;
        longLine |= undecodedBytes > MAX_RETAINED_LINE_BYTES;

        ctx.fireChannelRead(buffer.readRetainedSlice(size));
        connection.onDecoderBytes(2L * Math.min(undecodedBytes, MAX_RETAINED_LINE_BYTES));
      }
      buffer.release();
    }
  }
}
