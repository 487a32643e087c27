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

  private static final String FRAMES = "http2-frames";

  private final @Nullable ServerTlsContext tls;

  /** Whether an address with TLS also has a plaintext URL. */
  private final boolean tlsOptional;

  private final TransportConfig settings;
  private final ListenerMode serves;
  private final HttpHandler http;
  private final ChannelGroup connections;
  private final TransportLimiters bounds;

  MultiProtocolNegotiator(
      @Nullable ServerTlsContext tls,
      boolean tlsOptional,
      TransportConfig settings,
      ListenerMode serves,
      HttpHandler http,
      ChannelGroup connections,
      TransportLimiters bounds) {
    this.tls = tls;
    this.tlsOptional = tlsOptional;
    this.settings = settings;
    this.serves = serves;
    this.http = http;
    this.connections = connections;
    this.bounds = bounds;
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
  private HttpAccessPolicy access(Channel connection) {
    HttpAccessPolicy access = settings.access();
    return connection.pipeline().get(SslHandler.class) == null
        ? access
        : new HttpAccessPolicy(access.origins(), Set.of());
  }

  TransportConfig.Timeouts timings() {
    return settings.timings();
  }

  /** Gives the connection the pipeline for what it speaks, as far as this address takes it. */
  void become(
      ProtocolDetector.Protocol verdict,
      ChannelHandlerContext at,
      GrpcHttp2ConnectionHandler grpc) {
    if (verdict == ProtocolDetector.Protocol.UNDECIDED) {
      return;
    }
    switch (serves) {
      // grpc-netty has an answer of its own for everything else.
      case GRPC -> becomeGrpc(at, grpc);
      case PAGES -> {
        if (verdict == ProtocolDetector.Protocol.HTTP1) {
          becomeHttp1(at);
        } else {
          becomeHttp2(at);
        }
      }
      case BOTH -> {
        switch (verdict) {
          case HTTP1 -> becomeHttp1(at);
          case HTTP2 -> becomeHttp2(at);
          case GRPC, UNDECIDED -> becomeGrpc(at, grpc);
        }
      }
    }
  }

  private void becomeHttp1(ChannelHandlerContext at) {
    ChannelPipeline pipeline = at.pipeline();
    HttpRequestLimiter incoming = incoming(at.channel());
    HttpConnectionHandler pages =
        HttpConnectionHandler.http1(http, access(at.channel()), bounds.open(), incoming);
    HttpObjectAggregator whole = new HttpObjectAggregator(bodyBytesMax());
    HttpServerCodec codec =
        new HttpServerCodec(
            new HttpDecoderConfig()
                .setMaxInitialLineLength(HttpErrorResponses.HEAD_BYTES_MAX)
                .setMaxHeaderSize(HttpErrorResponses.HEAD_BYTES_MAX));
    at.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    pipeline.addAfter(at.name(), null, pages);
    pipeline.addAfter(at.name(), null, whole);
    pipeline.addAfter(at.name(), null, incoming);
    pipeline.addAfter(at.name(), null, codec);
    pipeline.addAfter(at.name(), null, incoming.heads());
    pipeline.remove(at.handler());
  }

  private void becomeHttp2(ChannelHandlerContext at) {
    ChannelPipeline pipeline = at.pipeline();
    // The multiplexer looks for the codec when it is added.
    Http2FrameCodec frames = Http2FrameCodecBuilder.forServer().build();
    ClientConnection.of(at.channel()).observeStreams(frames, false);
    Http2StreamLimiter.count(frames, bounds.open(), false);
    pipeline.addAfter(at.name(), FRAMES, frames);
    // Connection frames that the multiplexer leaves over must not reach grpc-netty's last handler,
    // which takes them for an error.
    pipeline.addAfter(FRAMES, null, new DiscardFramesHandler());
    pipeline.addAfter(FRAMES, null, new Http2MultiplexHandler(new HttpStreamInitializer()));
    GrpcFlowControl.openConnectionWindow(pipeline.context(frames), frames);
    pipeline.remove(at.handler());
  }

  private void becomeGrpc(ChannelHandlerContext at, GrpcHttp2ConnectionHandler grpc) {
    if (ConnectionLimiter.isOverflow(at.channel())) {
      var unused = at.close();
      return;
    }
    ChannelPipeline pipeline = at.pipeline();
    Attributes.Builder attributes = attributes(at.channel());
    SslHandler ssl = pipeline.get(SslHandler.class);
    if (ssl != null) {
      attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, ssl.engine().getSession());
    }
    SendProgressTracker progress = ClientConnection.of(at.channel()).observeStreams(grpc, true);
    attributes.set(CallAttributes.SEND_PROGRESS, progress::ofCall);
    GrpcFlowControl.install(grpc, TransportServer.oversize(settings.messageBytesMax()));
    // The handler has to be in the pipeline before it hears that negotiation is over.
    Http2StreamLimiter.count(grpc, bounds.open(), true);
    pipeline.addAfter(at.name(), null, grpc);
    pipeline.addAfter(at.name(), null, new OutOfMemoryHandler());
    if (ssl == null) { // TLS gathers them itself
      pipeline.addAfter(at.name(), null, new WriteCoalescingHandler());
    }
    grpc.handleProtocolNegotiationCompleted(attributes.build(), null);
    GrpcFlowControl.openConnectionWindow(pipeline.context(grpc), grpc);
    pipeline.remove(at.handler());
  }

  /**
   * What calls learn about their connection, whatever they came as. JSON calls learn no more: as in
   * etcd, a certificate logs nobody in through the gateway.
   */
  static Attributes.Builder attributes(Channel channel) {
    ClientConnection connection = ClientConnection.of(channel);
    return Attributes.newBuilder()
        .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, channel.localAddress())
        .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, channel.remoteAddress())
        .set(CallAttributes.KEY, channel.eventLoop())
        .set(CallAttributes.RESPONSES, connection.responses())
        .set(CallAttributes.SEND_PROGRESS, headers -> connection.sendProgress(channel))
        // Not through the pipeline: HTTP/2 would wait for open streams.
        .set(CallAttributes.HANG_UP, () -> channel.unsafe().close(channel.voidPromise()));
  }

  /**
   * A message grows by a third in base64; what is still larger gets its refusal from the method.
   */
  private int bodyBytesMax() {
    return (int) Math.min(Integer.MAX_VALUE, settings.messageBytesMax() * 2L);
  }

  private HttpRequestLimiter incoming(Channel channel) {
    return new HttpRequestLimiter(
        ClientConnection.of(channel), bodyBytesMax(), bounds.arriving(), settings.timings());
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
      ClientConnection.install(ctx.channel(), bounds);
      pipeline.addAfter(
          ctx.name(),
          null,
          new ProtocolDetectionHandler(MultiProtocolNegotiator.this, grpc, bounds.readiness()));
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
    ssl.setHandshakeTimeoutMillis(settings.timings().firstBytes().toMillis());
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
      HttpRequestLimiter incoming = incoming(stream);
      stream
          .pipeline()
          .addLast(
              new Http2StreamFrameToHttpObjectCodec(true),
              incoming,
              new HttpObjectAggregator(bodyBytesMax()),
              HttpConnectionHandler.stream(http, access(stream.parent()), bounds.open(), incoming));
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
