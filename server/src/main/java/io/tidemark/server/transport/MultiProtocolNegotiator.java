package io.tidemark.server.transport;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.group.ChannelGroup;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.ssl.OptionalSslHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import io.tidemark.common.net.TlsAcceptor;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.transport.limits.SendProgressTracker;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the pipeline of a new connection, so that one port serves gRPC and HTTP, as cmux does in
 * etcd. grpc-netty's handler owns every HTTP/2 connection, and {@link Http2StreamRouter} routes its
 * streams. HTTP/1.1 connections bypass grpc-netty.
 */
final class MultiProtocolNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
  private static final Logger LOG = LoggerFactory.getLogger(MultiProtocolNegotiator.class);

  private final @Nullable ServerTlsContext tls;

  /**
   * Whether this address is also configured with a plaintext URL and so accepts both TLS and
   * plaintext.
   */
  private final boolean tlsOptional;

  private final TransportConfig config;
  private final ListenerMode mode;

  private final ChannelGroup connections;
  private final TransportLimiters limiters;
  private final Supplier<TransportServer.Handlers> handlers;

  MultiProtocolNegotiator(
      @Nullable ServerTlsContext tls,
      boolean tlsOptional,
      TransportConfig config,
      ListenerMode mode,
      ChannelGroup connections,
      TransportLimiters limiters,
      Supplier<TransportServer.Handlers> handlers) {
    this.tls = tls;
    this.tlsOptional = tlsOptional;
    this.config = config;
    this.mode = mode;

    this.connections = connections;
    this.limiters = limiters;
    this.handlers = handlers;
  }

  @Override
  public AsciiString scheme() {
    return AsciiString.of(tls == null ? "http" : "https");
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    return new ConnectionInitializer(grpc);
  }

  @Override
  public void close() {}

  /**
   * Returns the access policy of a connection. The Host header is checked only on plaintext
   * connections.
   */
  private HttpAccessPolicy accessPolicy(Channel connection) {
    HttpAccessPolicy access = config.accessPolicy();
    return connection.pipeline().get(SslHandler.class) == null
        ? access
        : new HttpAccessPolicy(access.origins(), Set.of());
  }

  TransportConfig.Timeouts timeouts() {
    return config.timeouts();
  }

  /** Replaces the handler of {@code ctx} with the handlers for the detected HTTP version. */
  void configurePipeline(
      boolean http2, ChannelHandlerContext ctx, GrpcHttp2ConnectionHandler grpc) {
    // A gRPC-only listener treats every connection as HTTP/2, so an HTTP/1.1 client gets a GOAWAY
    // frame.
    if (http2 || mode == ListenerMode.GRPC) {
      configureHttp2(ctx, grpc);
    } else {
      configureHttp1(ctx);
    }
  }

  private void configureHttp1(ChannelHandlerContext ctx) {
    ChannelPipeline pipeline = ctx.pipeline();
    HttpRequestLimiter requestLimiter = newRequestLimiter(ctx.channel());
    HttpConnectionHandler connectionHandler =
        HttpConnectionHandler.http1(
            handlers.get().http(), accessPolicy(ctx.channel()), requestLimiter);
    HttpObjectAggregator aggregator = new HttpObjectAggregator(maxBodyBytes());
    HttpServerCodec codec =
        new HttpServerCodec(
            new HttpDecoderConfig()
                .setHeadersFactory(
                    requestLimiter.charging(DefaultHttpHeadersFactory.headersFactory()))
                .setTrailersFactory(
                    requestLimiter.charging(DefaultHttpHeadersFactory.trailersFactory()))
                .setMaxInitialLineLength(HttpErrorResponses.MAX_HEADER_BYTES)
                .setMaxHeaderSize(HttpErrorResponses.MAX_HEADER_BYTES));
    ctx.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    pipeline.addAfter(ctx.name(), null, connectionHandler);
    pipeline.addAfter(ctx.name(), null, aggregator);
    pipeline.addAfter(ctx.name(), null, requestLimiter);
    pipeline.addAfter(ctx.name(), null, codec);
    pipeline.addAfter(ctx.name(), null, requestLimiter.rawBytesCounter());
    pipeline.remove(ctx.handler());
  }

  private void configureHttp2(ChannelHandlerContext ctx, GrpcHttp2ConnectionHandler grpc) {
    ChannelPipeline pipeline = ctx.pipeline();
    ClientConnection connection = ClientConnection.of(ctx.channel());
    Attributes.Builder attributes = connection.callAttributes(ctx.channel());
    SslHandler ssl = pipeline.get(SslHandler.class);
    if (ssl != null) {
      attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, ssl.engine().getSession());
    }
    connection.useHttp2(grpc);
    Http2Backpressure backpressure =
        new Http2Backpressure(grpc, connection, limiters, config.maxConcurrentStreams());
    Http2Connection.PropertyKey callKey = grpc.connection().newKey();
    GrpcFlowControl.install(
        grpc,
        backpressure,
        callKey,
        TransportServer.maxInboundMessageSize(config.maxMessageBytes()));
    Http2StreamRouter router = Http2StreamRouter.install(grpc, mode, this::configureHttpStream);
    Http2StreamLimiter.install(
        grpc, backpressure, connection, attributes.build(), callKey, router::isGrpc);
    // The handler must be in the pipeline before handleProtocolNegotiationCompleted is called.
    pipeline.addAfter(ctx.name(), null, grpc);
    pipeline.addAfter(ctx.name(), null, new OutOfMemoryHandler());
    pipeline.addAfter(ctx.name(), null, IncompleteFrameBuffer.forHttp2(connection::charge));
    if (ssl == null) { // SslHandler already coalesces writes
      pipeline.addAfter(ctx.name(), null, new WriteCoalescingHandler());
    }
    ChannelHandlerContext grpcContext = pipeline.context(grpc);
    attributes.set(
        CallAttributes.PART_WRITER,
        headers -> new Http2PartWriter(grpcContext, grpc, SendProgressTracker.streamId(headers)));
    grpc.handleProtocolNegotiationCompleted(attributes.build(), null);
    backpressure.start(grpcContext);
    pipeline.remove(ctx.handler());
  }

  private void configureHttpStream(Channel stream) {
    HttpRequestLimiter requestLimiter = newRequestLimiter(stream);
    stream
        .pipeline()
        .addLast(
            requestLimiter,
            new HttpObjectAggregator(maxBodyBytes()),
            HttpConnectionHandler.http2Stream(
                handlers.get().http(), accessPolicy(stream.parent()), requestLimiter));
  }

  /**
   * Returns the HTTP body limit: twice the gRPC message limit, because base64 in JSON enlarges a
   * message by a third. The gRPC method enforces the exact limit on the decoded message.
   */
  private int maxBodyBytes() {
    return (int) Math.min(Integer.MAX_VALUE, config.maxMessageBytes() * 2L);
  }

  private HttpRequestLimiter newRequestLimiter(Channel channel) {
    return new HttpRequestLimiter(ClientConnection.of(channel), maxBodyBytes(), config.timeouts());
  }

  /**
   * The first handler of every connection. Installs the TLS and protocol detection handlers, then
   * removes itself.
   */
  private final class ConnectionInitializer extends ChannelInboundHandlerAdapter {
    private final GrpcHttp2ConnectionHandler grpc;

    ConnectionInitializer(GrpcHttp2ConnectionHandler grpc) {
      this.grpc = grpc;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
      ChannelPipeline pipeline = ctx.pipeline();
      MethodRegistry methodRegistry = handlers.get().grpc();
      connections.add(ctx.channel());
      ClientConnection.install(ctx.channel(), limiters, methodRegistry);
      pipeline.addAfter(
          ctx.name(),
          null,
          new ProtocolDetectionHandler(
              MultiProtocolNegotiator.this, grpc, methodRegistry.readiness()));
      if (tls != null) {
        TlsAcceptor acceptor = tls.acceptor();
        pipeline.addAfter(
            ctx.name(),
            null,
            tlsOptional ? new OptionalTlsHandler(acceptor) : sslHandler(ctx, acceptor));
        pipeline.addAfter(
            ctx.name(),
            null,
            IncompleteFrameBuffer.forTls(ClientConnection.of(ctx.channel())::charge));
      }
      pipeline.remove(this);
    }
  }

  private SslHandler sslHandler(ChannelHandlerContext ctx, TlsAcceptor acceptor) {
    SslHandler ssl = acceptor.newHandler(ctx.channel());
    ClientConnection.of(ctx.channel()).useTls(ssl);
    ssl.setHandshakeTimeoutMillis(config.timeouts().handshake().toMillis());
    return ssl;
  }

  /** Starts TLS if the first five bytes are a TLS record header. */
  private final class OptionalTlsHandler extends OptionalSslHandler {
    private final TlsAcceptor acceptor;

    OptionalTlsHandler(TlsAcceptor acceptor) {
      super(acceptor.context());
      this.acceptor = acceptor;
    }

    @Override
    protected SslHandler newSslHandler(ChannelHandlerContext ctx, SslContext context) {
      return sslHandler(ctx, acceptor);
    }
  }

  /**
   * Closes a connection when a buffer allocation fails. grpc-netty would otherwise send the client
   * the error message, which reveals details of this process.
   */
  private static final class OutOfMemoryHandler extends ChannelInboundHandlerAdapter {
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      if (cause instanceof OutOfMemoryError) {
        LOG.debug("closing connection after a buffer allocation failure: {}", cause.toString());
        var unused = ctx.close();
      } else {
        ctx.fireExceptionCaught(cause);
      }
    }
  }
}
