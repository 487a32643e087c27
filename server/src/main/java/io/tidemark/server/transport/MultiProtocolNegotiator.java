package io.tidemark.server.transport;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.group.ChannelGroup;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http2.Http2FrameCodec;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.handler.ssl.OptionalSslHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.transport.limits.ConnectionLimiter;
import io.tidemark.server.transport.limits.Http2StreamLimiter;
import io.tidemark.server.transport.limits.SendProgressTracker;
import io.tidemark.server.transport.tls.ServerTlsContext;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a new connection the pipeline that its first bytes ask for. grpc-netty hands over its
 * connection handler; it gets into the pipeline only when the connection turns out to be gRPC.
 */
final class MultiProtocolNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
  private static final Logger LOG = LoggerFactory.getLogger(MultiProtocolNegotiator.class);

  private static final String FRAME_CODEC_NAME = "http2-frames";

  private final @Nullable ServerTlsContext tls;

  /** Whether an address with TLS also has a plaintext URL. */
  private final boolean tlsOptional;

  private final TransportConfig config;
  private final ListenerMode mode;
  private final HttpHandler httpHandler;
  private final ChannelGroup connections;
  private final TransportLimiters limiters;

  MultiProtocolNegotiator(
      @Nullable ServerTlsContext tls,
      boolean tlsOptional,
      TransportConfig config,
      ListenerMode mode,
      HttpHandler httpHandler,
      ChannelGroup connections,
      TransportLimiters limiters) {
    this.tls = tls;
    this.tlsOptional = tlsOptional;
    this.config = config;
    this.mode = mode;
    this.httpHandler = httpHandler;
    this.connections = connections;
    this.limiters = limiters;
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

  /** The names in Host headers are judged without TLS only. */
  private HttpAccessPolicy accessPolicy(Channel connection) {
    HttpAccessPolicy access = config.accessPolicy();
    return connection.pipeline().get(SslHandler.class) == null
        ? access
        : new HttpAccessPolicy(access.origins(), Set.of());
  }

  TransportConfig.Timeouts timeouts() {
    return config.timeouts();
  }

  /** Gives the connection the pipeline for what it speaks, as far as this address takes it. */
  void configurePipeline(
      ProtocolDetector.Protocol protocol,
      ChannelHandlerContext ctx,
      GrpcHttp2ConnectionHandler grpc) {
    if (protocol == ProtocolDetector.Protocol.UNDECIDED) {
      return;
    }
    switch (mode) {
      // grpc-netty has an answer of its own for everything else.
      case GRPC -> configureGrpc(ctx, grpc);
      case HTTP -> {
        if (protocol == ProtocolDetector.Protocol.HTTP1) {
          configureHttp1(ctx);
        } else {
          configureHttp2(ctx);
        }
      }
      case BOTH -> {
        switch (protocol) {
          case HTTP1 -> configureHttp1(ctx);
          case HTTP2 -> configureHttp2(ctx);
          case GRPC, UNDECIDED -> configureGrpc(ctx, grpc);
        }
      }
    }
  }

  private void configureHttp1(ChannelHandlerContext ctx) {
    ChannelPipeline pipeline = ctx.pipeline();
    HttpRequestLimiter requestLimiter = newRequestLimiter(ctx.channel());
    HttpConnectionHandler connectionHandler =
        HttpConnectionHandler.http1(
            httpHandler, accessPolicy(ctx.channel()), limiters.callMemory(), requestLimiter);
    HttpObjectAggregator aggregator = new HttpObjectAggregator(maxBodyBytes());
    HttpServerCodec codec =
        new HttpServerCodec(
            new HttpDecoderConfig()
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

  private void configureHttp2(ChannelHandlerContext ctx) {
    ChannelPipeline pipeline = ctx.pipeline();
    // The multiplexer looks for the codec when it is added.
    Http2FrameCodec frameCodec = Http2FrameCodecBuilder.forServer().build();
    ClientConnection.of(ctx.channel()).trackSendProgress(frameCodec, false);
    Http2StreamLimiter.install(frameCodec, limiters.callMemory(), false);
    pipeline.addAfter(ctx.name(), FRAME_CODEC_NAME, frameCodec);
    // Connection frames that the multiplexer leaves over must not reach grpc-netty's last handler,
    // which takes them for an error.
    pipeline.addAfter(FRAME_CODEC_NAME, null, new DiscardFramesHandler());
    pipeline.addAfter(
        FRAME_CODEC_NAME, null, new Http2MultiplexHandler(new HttpStreamInitializer()));
    GrpcFlowControl.openConnectionWindow(pipeline.context(frameCodec), frameCodec);
    pipeline.remove(ctx.handler());
  }

  private void configureGrpc(ChannelHandlerContext ctx, GrpcHttp2ConnectionHandler grpc) {
    if (ConnectionLimiter.isOverflow(ctx.channel())) {
      var unused = ctx.close();
      return;
    }
    ChannelPipeline pipeline = ctx.pipeline();
    Attributes.Builder attributes = callAttributes(ctx.channel());
    SslHandler ssl = pipeline.get(SslHandler.class);
    if (ssl != null) {
      attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, ssl.engine().getSession());
    }
    SendProgressTracker progress = ClientConnection.of(ctx.channel()).trackSendProgress(grpc, true);
    attributes.set(CallAttributes.SEND_PROGRESS, progress::forCall);
    GrpcFlowControl.install(grpc, TransportServer.maxInboundMessageSize(config.maxMessageBytes()));
    // The handler has to be in the pipeline before it hears that negotiation is over.
    Http2StreamLimiter.install(grpc, limiters.callMemory(), true);
    pipeline.addAfter(ctx.name(), null, grpc);
    pipeline.addAfter(ctx.name(), null, new OutOfMemoryHandler());
    if (ssl == null) { // TLS gathers them itself
      pipeline.addAfter(ctx.name(), null, new WriteCoalescingHandler());
    }
    grpc.handleProtocolNegotiationCompleted(attributes.build(), null);
    GrpcFlowControl.openConnectionWindow(pipeline.context(grpc), grpc);
    pipeline.remove(ctx.handler());
  }

  /**
   * What calls learn about their connection, whatever they came as. JSON calls learn no more: as in
   * etcd, a certificate logs nobody in through the gateway.
   */
  static Attributes.Builder callAttributes(Channel channel) {
    ClientConnection connection = ClientConnection.of(channel);
    return Attributes.newBuilder()
        .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, channel.localAddress())
        .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, channel.remoteAddress())
        .set(CallAttributes.EVENT_LOOP, channel.eventLoop())
        .set(CallAttributes.RESPONSE_ACCOUNT, connection.responseAccount())
        .set(CallAttributes.SEND_PROGRESS, headers -> connection.sendProgress(channel))
        // Not through the pipeline: HTTP/2 would wait for open streams.
        .set(CallAttributes.CLOSE_CONNECTION, () -> channel.unsafe().close(channel.voidPromise()));
  }

  /**
   * A message grows by a third in base64; what is still larger gets its refusal from the method.
   */
  private int maxBodyBytes() {
    return (int) Math.min(Integer.MAX_VALUE, config.maxMessageBytes() * 2L);
  }

  private HttpRequestLimiter newRequestLimiter(Channel channel) {
    return new HttpRequestLimiter(
        ClientConnection.of(channel), maxBodyBytes(), limiters.inboundBytes(), config.timeouts());
  }

  /** First handler of every connection: puts TLS and the sniffer in place. */
  private final class ConnectionInitializer extends ChannelInboundHandlerAdapter {
    private final GrpcHttp2ConnectionHandler grpc;

    ConnectionInitializer(GrpcHttp2ConnectionHandler grpc) {
      this.grpc = grpc;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
      ChannelPipeline pipeline = ctx.pipeline();
      connections.add(ctx.channel());
      ClientConnection.install(ctx.channel(), limiters);
      pipeline.addAfter(
          ctx.name(),
          null,
          new ProtocolDetectionHandler(MultiProtocolNegotiator.this, grpc, limiters.readiness()));
      if (tls != null) {
        SslContext context = tls.context();
        pipeline.addAfter(
            ctx.name(),
            null,
            tlsOptional ? new OptionalTlsHandler(context) : sslHandler(ctx, context));
      }
      pipeline.remove(this);
    }
  }

  private SslHandler sslHandler(ChannelHandlerContext ctx, SslContext context) {
    SslHandler ssl = context.newHandler(ctx.alloc());
    ssl.setHandshakeTimeoutMillis(config.timeouts().handshake().toMillis());
    return ssl;
  }

  /** Starts TLS if the first five bytes are a TLS record header. */
  private final class OptionalTlsHandler extends OptionalSslHandler {
    OptionalTlsHandler(SslContext context) {
      super(context);
    }

    @Override
    protected SslHandler newSslHandler(ChannelHandlerContext ctx, SslContext context) {
      return sslHandler(ctx, context);
    }
  }

  private final class HttpStreamInitializer extends ChannelInitializer<Channel> {
    @Override
    protected void initChannel(Channel stream) {
      HttpRequestLimiter requestLimiter = newRequestLimiter(stream);
      stream
          .pipeline()
          .addLast(
              new Http2StreamFrameToHttpObjectCodec(true),
              requestLimiter,
              new HttpObjectAggregator(maxBodyBytes()),
              HttpConnectionHandler.http2Stream(
                  httpHandler,
                  accessPolicy(stream.parent()),
                  limiters.callMemory(),
                  requestLimiter));
    }
  }

  /**
   * Ends a connection for whose bytes there is no buffer: grpc-netty would tell the client why, in
   * words about this process.
   */
  private static final class OutOfMemoryHandler extends ChannelInboundHandlerAdapter {
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      if (cause instanceof OutOfMemoryError) {
        LOG.debug("connection given up: {}", cause.toString());
        var unused = ctx.close();
      } else {
        ctx.fireExceptionCaught(cause);
      }
    }
  }

  private static final class DiscardFramesHandler extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object frame) {
      ReferenceCountUtil.release(frame);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      LOG.debug("HTTP/2 connection given up", cause);
      var unused = ctx.close();
    }
  }
}
