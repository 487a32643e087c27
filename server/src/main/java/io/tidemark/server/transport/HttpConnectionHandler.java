package io.tidemark.server.transport;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.ssl.SslHandler;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.HttpRequestContext;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.http.StreamingBody;
import io.tidemark.server.transport.limits.CallMemoryLimiter;
import io.tidemark.server.transport.limits.ConnectionLimiter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the HTTP requests of one HTTP/1.1 connection or one HTTP/2 stream, one at a time and in
 * order. While one is being answered nothing more is read, so requests that wait here are only
 * those that came in the same read. Requests are counted as open calls until they are answered.
 *
 * <p>Thread: the connection's event loop.
 */
final class HttpConnectionHandler extends SimpleChannelInboundHandler<FullHttpRequest> {
  private static final Logger LOG = LoggerFactory.getLogger(HttpConnectionHandler.class);

  private static final long LINGER_MILLIS = 500;

  /** Before the path, in requests of clients that take the server for a proxy. */
  private static final Pattern PROXIED =
      Pattern.compile("^https?://[^/]*", Pattern.CASE_INSENSITIVE);

  private final HttpHandler endpoint;
  private final HttpAccessPolicy access;
  private final CallMemoryLimiter open;
  private final HttpRequestLimiter incoming;
  private final ArrayDeque<PendingRequest> waiting = new ArrayDeque<>();
  private final boolean hostNeeded;
  private boolean busy;

  /** What the requests here are counted with. */
  private long heldBytes;

  /** Who waits for the answer that is being made or sent. */
  private HttpRequestContext served = HttpRequestContext.nobody();

  /** Nothing more will come in: the client has closed its half of the connection. */
  private boolean inputOver;

  /** The last answer is written; whatever still comes in is dropped. */
  private boolean outputOver;

  /**
   * One request.
   *
   * @param answer asks for the answer, once
   * @param bytes what it is counted with
   * @param lasting whether the connection may go on afterwards
   * @param chunked whether the client understands bodies in chunks
   * @param refused whether no page gets to see it
   * @param origin the site whose page may read the answer, {@code *} for any; null for none
   */
  private record PendingRequest(
      Supplier<CompletionStage<ServerHttpResponse>> answer,
      HttpRequestContext caller,
      long bytes,
      boolean lasting,
      boolean chunked,
      boolean refused,
      @Nullable String origin) {}

  private HttpConnectionHandler(
      HttpHandler endpoint,
      HttpAccessPolicy access,
      boolean hostNeeded,
      CallMemoryLimiter open,
      HttpRequestLimiter incoming) {
    this.endpoint = endpoint;
    this.access = access;
    this.hostNeeded = hostNeeded;
    this.open = open;
    this.incoming = incoming;
  }

  /** For a connection that speaks HTTP/1.1. */
  static HttpConnectionHandler http1(
      HttpHandler endpoint,
      HttpAccessPolicy access,
      CallMemoryLimiter open,
      HttpRequestLimiter incoming) {
    return new HttpConnectionHandler(endpoint, access, true, open, incoming);
  }

  /** For one stream of an HTTP/2 connection. */
  static HttpConnectionHandler stream(
      HttpHandler endpoint,
      HttpAccessPolicy access,
      CallMemoryLimiter open,
      HttpRequestLimiter incoming) {
    return new HttpConnectionHandler(endpoint, access, false, open, incoming);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext ctx, FullHttpRequest request) {
    if (!outputOver) {
      waiting.add(judged(ctx, request));
      next(ctx);
    }
  }

  private PendingRequest judged(ChannelHandlerContext ctx, FullHttpRequest request) {
    ServerHttpResponse refusal = HttpErrorResponses.undecodable(request);
    if (refusal == null && hostNeeded) {
      refusal = HttpErrorResponses.hostless(request);
    }
    if (refusal != null) {
      return refused(refusal);
    }
    Channel connection = ClientConnection.of(ctx.channel()).channel();
    long size = bytes(request);
    // One probe at a time is not counted, so the limit on connections bounds probes.
    boolean probe = !busy && waiting.isEmpty() && CallMemoryLimiter.isProbe(request.uri(), size);
    long bytes = probe ? 0 : size;
    if (!ConnectionLimiter.admits(connection, request.method().equals(HttpMethod.GET))
        || (!probe && !open.take(bytes))) {
      return refused(HttpErrorResponses.tooMany());
    }
    heldBytes += bytes;
    try {
      HttpRequestContext caller =
          new HttpRequestContext(MultiProtocolNegotiator.attributes(ctx.channel()).build());
      ServerHttpRequest question = question(request, caller);
      boolean lasting = HttpUtil.isKeepAlive(request) && !ConnectionLimiter.isOverflow(connection);
      boolean chunked = !request.protocolVersion().equals(HttpVersion.HTTP_1_0);
      String host = question.headers().get("host");
      if (!access.serves(host)) {
        var answer = CompletableFuture.completedFuture(HttpErrorResponses.misdirected(host));
        return new PendingRequest(() -> answer, caller, bytes, lasting, chunked, false, null);
      }
      String origin = access.allowedOrigin(question.headers().get("origin"));
      return new PendingRequest(
          () -> answer(question), caller, bytes, lasting, chunked, false, origin);
    } catch (IllegalArgumentException brokenEscapeInAddress) {
      release(bytes);
      return refused(HttpErrorResponses.badRequest());
    }
  }

  private static PendingRequest refused(ServerHttpResponse refusal) {
    return new PendingRequest(
        () -> CompletableFuture.completedFuture(refusal),
        HttpRequestContext.nobody(),
        0,
        false,
        true,
        true,
        null);
  }

  /** The head, and the body, which a call that stays open keeps. */
  private static long bytes(FullHttpRequest request) {
    long bytes =
        CallMemoryLimiter.CALL_BYTES + request.uri().length() + request.content().readableBytes();
    for (Map.Entry<String, String> header : request.headers()) {
      bytes += header.getKey().length() + header.getValue().length();
    }
    return bytes;
  }

  /** A flow may end after its connection, when everything has been given back. */
  private void release(long bytes) {
    long less = Math.min(bytes, heldBytes);
    heldBytes -= less;
    open.giveBack(less);
  }

  private CompletionStage<ServerHttpResponse> answer(ServerHttpRequest question) {
    return question.method().equals(HttpMethod.OPTIONS.name())
        ? CompletableFuture.completedFuture(ServerHttpResponse.text(200, ""))
        : endpoint.answer(question);
  }

  /**
   * A client may close its half right behind its last request; it gets its answers all the same.
   */
  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (!(event instanceof ChannelInputShutdownEvent)) {
      ctx.fireUserEventTriggered(event);
      return;
    }
    inputOver = true;
    served.markGone();
    if (!busy) {
      // behind what is still being written
      ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    waiting.clear();
    release(heldBytes);
    served.markGone();
    served.markOver();
    ctx.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    LOG.debug("HTTP connection given up: {}", cause.toString());
    var unused = ctx.close();
  }

  private void next(ChannelHandlerContext ctx) {
    if (busy) {
      return;
    }
    PendingRequest first = waiting.poll();
    ctx.channel().config().setAutoRead(first == null);
    if (first == null) {
      incoming.isQuiet();
      return;
    }
    busy = true;
    incoming.isAnswered();
    served = first.caller();
    if (inputOver) {
      served.markGone();
    }
    first
        .answer()
        .get()
        .whenComplete(
            (answer, failure) ->
                ctx.executor().execute(() -> finish(ctx, first, orError(answer, failure))));
  }

  private static ServerHttpResponse orError(
      @Nullable ServerHttpResponse answer, @Nullable Throwable failure) {
    if (answer != null) {
      return answer;
    }
    LOG.warn("HTTP request failed", failure);
    return ServerHttpResponse.text(500, "Internal Server Error\n");
  }

  private void finish(
      ChannelHandlerContext ctx, PendingRequest request, ServerHttpResponse answer) {
    if (!ctx.channel().isActive()) {
      served.markOver();
      return;
    }
    StreamingBody flow = answer.flow();
    boolean lasting = request.lasting() && (flow == null || request.chunked());
    if (flow == null) {
      settleWhen(write(ctx, request, answer, lasting), ctx, request, lasting);
    } else {
      writeHead(ctx, request, answer, lasting);
      flow.start(new StreamingBodySink(ctx, last -> settleWhen(last, ctx, request, lasting)));
    }
  }

  /** Goes on when the last of an answer is written: those that nobody reads would pile up. */
  private void settleWhen(
      ChannelFuture written, ChannelHandlerContext ctx, PendingRequest request, boolean lasting) {
    incoming.isSent();
    written.addListener(done -> settle(ctx, request, lasting));
  }

  /** An answer is written; what comes next? */
  private void settle(ChannelHandlerContext ctx, PendingRequest request, boolean lasting) {
    busy = false;
    release(request.bytes());
    request.caller().markOver();
    if (!ctx.channel().isActive()) {
      return;
    }
    if (lasting && !(inputOver && waiting.isEmpty())) {
      next(ctx);
      return;
    }
    outputOver = true;
    waiting.clear();
    if (request.refused() && !inputOver) {
      endOutput(ctx);
    } else {
      var unused = ctx.close();
    }
  }

  /**
   * Closing a socket with unread bytes would reset it, and the reset may overtake the answer; so
   * only our half ends, and what still comes in is read and dropped until the client closes, or a
   * moment has passed.
   */
  private static void endOutput(ChannelHandlerContext ctx) {
    ctx.channel().config().setAutoRead(true);
    SslHandler ssl = ctx.pipeline().get(SslHandler.class);
    if (ssl != null) {
      var goodbye = ssl.closeOutbound();
    } else if (ctx.channel() instanceof DuplexChannel socket) {
      var end = socket.shutdownOutput();
    }
    var unused = ctx.executor().schedule(() -> ctx.close(), LINGER_MILLIS, TimeUnit.MILLISECONDS);
  }

  private static ChannelFuture write(
      ChannelHandlerContext ctx,
      PendingRequest request,
      ServerHttpResponse answer,
      boolean keepAlive) {
    ByteBuf body = StreamingBodySink.buffer(answer.body());
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(answer.status()), body);
    head(response, request, answer, keepAlive);
    HttpUtil.setContentLength(response, body.readableBytes());
    return ctx.writeAndFlush(response);
  }

  private static void writeHead(
      ChannelHandlerContext ctx,
      PendingRequest request,
      ServerHttpResponse answer,
      boolean keepAlive) {
    HttpResponse response =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(answer.status()));
    head(response, request, answer, keepAlive);
    HttpUtil.setTransferEncodingChunked(response, request.chunked());
    var unused = ctx.writeAndFlush(response);
  }

  private static void head(
      HttpResponse response, PendingRequest request, ServerHttpResponse answer, boolean keepAlive) {
    HttpHeaders headers = response.headers();
    headers.set(HttpHeaderNames.CONTENT_TYPE, answer.contentType());
    String origin = request.origin();
    if (origin != null) {
      headers
          .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, "POST, GET, OPTIONS, PUT, DELETE")
          .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, origin)
          .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS, "accept, content-type, authorization");
    }
    answer.headers().forEach(headers::set);
    HttpUtil.setKeepAlive(response, keepAlive);
  }

  private static ServerHttpRequest question(FullHttpRequest request, HttpRequestContext caller) {
    QueryStringDecoder uri = new QueryStringDecoder(request.uri(), StandardCharsets.UTF_8);
    String path = PROXIED.matcher(uri.path()).replaceFirst("");
    Map<String, String> headers = new HashMap<>();
    request
        .headers()
        .forEach(header -> headers.putIfAbsent(lower(header.getKey()), header.getValue()));
    return new ServerHttpRequest(
        request.method().name(),
        path,
        uri.parameters(),
        headers,
        ByteString.copyFrom(ByteBufUtil.getBytes(request.content())),
        caller);
  }

  private static String lower(String name) {
    return name.toLowerCase(Locale.ROOT);
  }
}
