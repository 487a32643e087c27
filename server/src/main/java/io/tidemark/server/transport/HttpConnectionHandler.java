package io.tidemark.server.transport;

import com.google.protobuf.UnsafeByteOperations;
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
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.server.flow.CallKind;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.ClientConnection;
import io.tidemark.server.flow.ConnectionLimiter;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.HttpRequestContext;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.http.StreamingBody;
import io.tidemark.server.http.WebSocket;
import io.tidemark.server.rpc.CallAttributes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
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
 * order. Reading is paused while a request is being handled, so the queue holds only pipelined
 * requests that arrived in the same read. Requests are charged to the pool until their response is
 * written.
 *
 * <p>Confined to the connection's event loop.
 */
final class HttpConnectionHandler extends SimpleChannelInboundHandler<FullHttpRequest> {
  private static final Logger LOG = LoggerFactory.getLogger(HttpConnectionHandler.class);

  private static final long LINGER_MILLIS = 500;

  /**
   * Matches the scheme and host of an absolute-form request target, which clients send to proxies.
   */
  private static final Pattern ABSOLUTE_URI_PREFIX =
      Pattern.compile("^https?://[^/]*", Pattern.CASE_INSENSITIVE);

  private final HttpHandler handler;
  private final HttpAccessPolicy accessPolicy;
  private final HttpRequestLimiter requestLimiter;
  private final ArrayDeque<PendingRequest> pending = new ArrayDeque<>();
  private final CallScope scope = new CallScope();
  private final boolean http1;

  /** The memory of the queued requests, and of the one being handled, without their bodies. */
  private final Charge requestBytes;

  private boolean busy;
  private boolean upgraded;

  /** The context of the request currently being handled. */
  private HttpRequestContext currentContext = HttpRequestContext.detached();

  /** Whether the client has half-closed the connection. */
  private boolean inputShutdown;

  /** Whether the final response has been written. Further requests are discarded. */
  private boolean outputShutdown;

  /**
   * A queued request.
   *
   * @param response runs the handler; called once
   * @param bytes the memory of the request, without its body
   * @param keepAlive whether the connection stays open after the response
   * @param chunked whether the client supports chunked transfer encoding
   * @param rejected whether the request was rejected without reaching a handler
   * @param origin the {@code Access-Control-Allow-Origin} value, or null to send no CORS headers
   */
  private record PendingRequest(
      Supplier<CompletionStage<ServerHttpResponse>> response,
      HttpRequestContext context,
      long bytes,
      boolean keepAlive,
      boolean chunked,
      boolean rejected,
      @Nullable String origin) {}

  HttpConnectionHandler(
      HttpHandler handler,
      HttpAccessPolicy accessPolicy,
      boolean http1,
      HttpRequestLimiter requestLimiter) {
    this.handler = handler;
    this.accessPolicy = accessPolicy;
    this.http1 = http1;
    this.requestLimiter = requestLimiter;
    this.requestBytes = requestLimiter.memory().newCharge();
  }

  @Override
  protected void channelRead0(ChannelHandlerContext ctx, FullHttpRequest request) {
    if (!outputShutdown) {
      PendingRequest admitted = admit(ctx, request);
      if (!admitted.keepAlive()) {
        requestLimiter.discardInput(ctx.pipeline());
      }
      requestBytes.add(admitted.bytes());
      pending.add(admitted);
      processNext(ctx);
    }
  }

  private PendingRequest admit(ChannelHandlerContext ctx, FullHttpRequest request) {
    ServerHttpResponse rejection = HttpErrorResponses.checkDecoded(request);
    if (rejection == null && http1) {
      rejection = HttpErrorResponses.checkHostHeader(request);
    }
    if (rejection != null) {
      return rejected(rejection);
    }
    ClientConnection client = ClientConnection.of(ctx.channel());
    Channel connection = client.channel();
    // An HTTP/2 stream has been charged for everything but its body.
    long bytes = http1 ? headBytes(request) : 0;
    // Netty decodes at most 1024 query parameters, and distinct ones take a few characters each.
    bytes += CallKind.fieldOverheadBytes(Math.min(request.uri().length() / 4, 1024));
    if (!ConnectionLimiter.tryAdmitRequest(connection, request.method().equals(HttpMethod.GET))) {
      return rejected(HttpErrorResponses.tooManyRequests());
    }
    try {
      HttpRequestContext context = new HttpRequestContext(CallAttributes.of(client).build());
      ServerHttpRequest serverRequest = toServerRequest(request, context);
      boolean keepAlive =
          HttpUtil.isKeepAlive(request)
              && !ConnectionLimiter.isOverflow(connection)
              && !requestLimiter.hadLongLine();
      boolean chunked = !request.protocolVersion().equals(HttpVersion.HTTP_1_0);
      String host = serverRequest.headers().get("host");
      if (!accessPolicy.isHostAllowed(host)) {
        var response =
            CompletableFuture.completedFuture(HttpErrorResponses.misdirectedRequest(host));
        return new PendingRequest(() -> response, context, bytes, keepAlive, chunked, false, null);
      }
      if (!accessPolicy.isUpgradeAllowed(serverRequest.headers())) {
        return rejected(ServerHttpResponse.text(403, "origin is not allowed: add it to --cors\n"));
      }
      String origin = accessPolicy.allowedOrigin(serverRequest.headers().get("origin"));
      // The body is dropped as soon as the handler has converted it.
      Charge body = client.memory().newCharge();
      body.set(request.content().readableBytes());
      context.onBodyDropped(body::release);
      Supplier<@Nullable ServerHttpRequest> once = scope.hold(serverRequest);
      return new PendingRequest(
          () -> dispatch(Objects.requireNonNull(once.get())),
          context,
          bytes,
          keepAlive,
          chunked,
          false,
          origin);
    } catch (IllegalArgumentException malformedUri) {
      return rejected(HttpErrorResponses.badRequest());
    }
  }

  private static PendingRequest rejected(ServerHttpResponse rejection) {
    return new PendingRequest(
        () -> CompletableFuture.completedFuture(rejection),
        HttpRequestContext.detached(),
        0,
        false,
        true,
        true,
        null);
  }

  /** Estimates the memory that a request retains while its call is open, without its body. */
  private static long headBytes(FullHttpRequest request) {
    long bytes = CallKind.HTTP_HEAP_BYTES + request.uri().length();
    bytes += CallKind.fieldOverheadBytes(request.headers().size());
    for (Map.Entry<String, String> header : request.headers()) {
      bytes += header.getKey().length() + header.getValue().length();
    }
    return bytes;
  }

  private void discardPending() {
    requestBytes.release();
    pending.forEach(request -> request.context().markBodyDropped());
    pending.clear();
  }

  private CompletionStage<ServerHttpResponse> dispatch(ServerHttpRequest serverRequest) {
    return serverRequest.method().equals(HttpMethod.OPTIONS.name())
        ? CompletableFuture.completedFuture(ServerHttpResponse.text(200, ""))
        : handler.handle(serverRequest);
  }

  /**
   * Handles a half-close. A client may half-close right after its last request and still receives
   * its responses.
   */
  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (!(event instanceof ChannelInputShutdownEvent)) {
      ctx.fireUserEventTriggered(event);
      return;
    }
    inputShutdown = true;
    currentContext.markDisconnected();
    if (!busy) {
      // Close after the pending writes have completed.
      ctx.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    outputShutdown = true;
    scope.close();
    discardPending();
    currentContext.markDisconnected();
    currentContext.markDone();
    ctx.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    LOG.debug("closing HTTP connection after an error: {}", cause.toString());
    var unused = ctx.close();
  }

  private void processNext(ChannelHandlerContext ctx) {
    if (busy) {
      return;
    }
    PendingRequest first = pending.poll();
    ctx.channel().config().setAutoRead(first == null);
    if (first == null) {
      requestLimiter.onIdle();
      return;
    }
    busy = true;
    requestLimiter.onResponseStarted();
    currentContext = first.context();
    if (inputShutdown) {
      currentContext.markDisconnected();
    }
    Futures.whenComplete(
        scope.bind(first.response().get()),
        (response, failure) ->
            ctx.executor().execute(() -> sendResponse(ctx, first, orError(response, failure))));
  }

  private static ServerHttpResponse orError(
      @Nullable ServerHttpResponse response, @Nullable Throwable failure) {
    if (response != null) {
      return response;
    }
    LOG.warn("HTTP request failed", failure);
    return ServerHttpResponse.text(500, "Internal Server Error\n");
  }

  private void sendResponse(
      ChannelHandlerContext ctx, PendingRequest request, ServerHttpResponse response) {
    if (!ctx.channel().isActive()) {
      currentContext.markDone();
      return;
    }
    requestLimiter.onResponseReady();
    StreamingBody streamingBody = response.streamingBody();
    boolean keepAlive = request.keepAlive() && (streamingBody == null || request.chunked());
    if (streamingBody == null) {
      completeAfterWrite(write(ctx, request, response, keepAlive), ctx, request, keepAlive);
    } else if (response.status() == HttpResponseStatus.SWITCHING_PROTOCOLS.code()) {
      streamingBody.start(upgrade(ctx, request, response));
    } else {
      writeHead(ctx, request, response, keepAlive);
      streamingBody.start(
          new StreamingBodySink(
              ctx, request.chunked(), last -> completeAfterWrite(last, ctx, request, keepAlive)));
    }
  }

  /**
   * Switches the connection to the WebSocket protocol. HTTP/1.1 only: the HTTP/2 decoder rejects
   * requests with an Upgrade header.
   */
  private WebSocket upgrade(
      ChannelHandlerContext ctx, PendingRequest request, ServerHttpResponse response) {
    upgraded = true;
    FullHttpResponse head =
        new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.SWITCHING_PROTOCOLS);
    response.headers().forEach(head.headers()::set);
    var unused = ctx.writeAndFlush(head);
    return requestLimiter.upgrade(
        ctx.pipeline(),
        closeFrame -> {
          request.context().markDisconnected();
          completeAfterWrite(closeFrame, ctx, request, false);
        });
  }

  /**
   * Starts the next request only after the response is fully written, so that responses cannot
   * accumulate for a client that does not read.
   */
  private void completeAfterWrite(
      ChannelFuture written, ChannelHandlerContext ctx, PendingRequest request, boolean keepAlive) {
    requestLimiter.onResponseSent();
    written.addListener(done -> completeRequest(ctx, request, keepAlive));
  }

  /** Releases a finished request, then starts the next one or closes the connection. */
  private void completeRequest(
      ChannelHandlerContext ctx, PendingRequest request, boolean keepAlive) {
    busy = false;
    request.context().markDone();
    if (!ctx.channel().isActive()) {
      return;
    }
    requestBytes.add(-request.bytes());
    if (keepAlive && !(inputShutdown && pending.isEmpty())) {
      processNext(ctx);
      return;
    }
    outputShutdown = true;
    discardPending();
    if ((request.rejected() || upgraded) && !inputShutdown) {
      lingeringClose(ctx);
    } else {
      var unused = ctx.close();
    }
  }

  /**
   * Half-closes the connection and discards input until the client closes or the linger time
   * expires. Closing a socket with unread bytes would send a TCP reset, which may make the client
   * lose the response.
   */
  private static void lingeringClose(ChannelHandlerContext ctx) {
    ctx.channel().config().setAutoRead(true);
    SslHandler ssl = ctx.pipeline().get(SslHandler.class);
    if (ssl != null) {
      var unusedCloseNotify = ssl.closeOutbound();
    } else if (ctx.channel() instanceof DuplexChannel socket) {
      var unusedShutdown = socket.shutdownOutput();
    }
    var unused = ctx.executor().schedule(() -> ctx.close(), LINGER_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Writes a whole response, and charges its body to the pool until it is written. */
  private ChannelFuture write(
      ChannelHandlerContext ctx,
      PendingRequest request,
      ServerHttpResponse serverResponse,
      boolean keepAlive) {
    ByteBuf body = StreamingBodySink.wrap(serverResponse.body());
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(serverResponse.status()), body);
    setHeaders(response, request, serverResponse, keepAlive);
    HttpUtil.setContentLength(response, body.readableBytes());
    Charge unsent = requestLimiter.memory().newBufferCharge();
    unsent.set(body.readableBytes());
    return ctx.writeAndFlush(response).addListener(done -> unsent.release());
  }

  private static void writeHead(
      ChannelHandlerContext ctx,
      PendingRequest request,
      ServerHttpResponse serverResponse,
      boolean keepAlive) {
    HttpResponse response =
        new DefaultHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(serverResponse.status()));
    setHeaders(response, request, serverResponse, keepAlive);
    HttpUtil.setTransferEncodingChunked(response, request.chunked());
    var unused = ctx.writeAndFlush(response);
  }

  private static void setHeaders(
      HttpResponse response,
      PendingRequest request,
      ServerHttpResponse serverResponse,
      boolean keepAlive) {
    HttpHeaders headers = response.headers();
    headers.set(HttpHeaderNames.CONTENT_TYPE, serverResponse.contentType());
    String origin = request.origin();
    if (origin != null) {
      headers
          .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, "POST, GET, OPTIONS, PUT, DELETE")
          .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, origin)
          .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS, "accept, content-type, authorization");
    }
    serverResponse.headers().forEach(headers::set);
    HttpUtil.setKeepAlive(response, keepAlive);
  }

  private static ServerHttpRequest toServerRequest(
      FullHttpRequest request, HttpRequestContext context) {
    QueryStringDecoder uri = new QueryStringDecoder(request.uri(), StandardCharsets.UTF_8);
    String path = ABSOLUTE_URI_PREFIX.matcher(uri.path()).replaceFirst("");
    Map<String, String> headers = new HashMap<>();
    request
        .headers()
        .forEach(header ->
            headers.putIfAbsent(header.getKey().toLowerCase(Locale.ROOT), header.getValue()));
    return new ServerHttpRequest(
        request.method().name(),
        path,
        uri.parameters(),
        headers,
        UnsafeByteOperations.unsafeWrap(ByteBufUtil.getBytes(request.content())),
        context);
  }
}
