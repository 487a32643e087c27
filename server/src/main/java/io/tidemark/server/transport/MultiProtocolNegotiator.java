package io.tidemark.server.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.ssl.OptionalSslHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.tidemark.common.net.SocketGroup;
import io.tidemark.common.net.TlsAcceptor;
import io.tidemark.server.flow.ClientConnection;
import io.tidemark.server.flow.IncompleteFrameBuffer;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.rpc.ConnectionOwners;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.transport.http2.GrpcConnection;
import io.tidemark.server.transport.http2.ListenerMode;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds the pipeline of a new connection, so that one port serves gRPC and HTTP, as cmux does in
 * etcd. grpc-netty's handler owns every HTTP/2 connection; see {@link GrpcConnection}. HTTP/1.1
 * connections bypass grpc-netty.
 */
final class MultiProtocolNegotiator {
  private final @Nullable TlsAcceptor tls;

  /**
   * Whether this address is also configured with a plaintext URL and so accepts both TLS and
   * plaintext.
   */
  private final boolean tlsOptional;

  private final TransportConfig config;
  private final ListenerMode mode;
  private final SocketGroup connections;
  private final MemoryPool pool;
  private final Supplier<TransportServer.Handlers> handlers;

  MultiProtocolNegotiator(
      @Nullable TlsAcceptor tls,
      boolean tlsOptional,
      TransportConfig config,
      ListenerMode mode,
      SocketGroup connections,
      MemoryPool pool,
      Supplier<TransportServer.Handlers> handlers) {
    this.tls = tls;
    this.tlsOptional = tlsOptional;
    this.config = config;
    this.mode = mode;
    this.connections = connections;
    this.pool = pool;
    this.handlers = handlers;
  }

  ChannelHandler newHandler(GrpcConnection grpc) {
    return new ConnectionInitializer(grpc);
  }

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
  void configurePipeline(boolean http2, ChannelHandlerContext ctx, GrpcConnection grpc) {
    // A gRPC-only listener treats every connection as HTTP/2, so an HTTP/1.1 client gets a GOAWAY
    // frame.
    if (http2 || mode == ListenerMode.GRPC) {
      int maxMessageBytes = TransportServer.maxInboundMessageSize(config.maxMessageBytes());
      grpc.startHttp2(ctx, mode, handlers.get().grpc(), maxMessageBytes, this::configureHttpStream);
    } else {
      configureHttp1(ctx);
    }
    ctx.pipeline().remove(ctx.handler());
  }

  private void configureHttp1(ChannelHandlerContext ctx) {
    ChannelPipeline pipeline = ctx.pipeline();
    HttpRequestLimiter requestLimiter = newRequestLimiter(ctx.channel());
    HttpConnectionHandler connectionHandler =
        new HttpConnectionHandler(
            handlers.get().http(), accessPolicy(ctx.channel()), /* http1= */ true, requestLimiter);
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
  }

  private void configureHttpStream(Channel stream) {
    HttpRequestLimiter requestLimiter = newRequestLimiter(stream);
    stream
        .pipeline()
        .addLast(
            requestLimiter,
            new HttpObjectAggregator(maxBodyBytes()),
            new HttpConnectionHandler(
                handlers.get().http(),
                accessPolicy(stream.parent()),
                /* http1= */ false,
                requestLimiter));
  }

  /**
   * Returns the HTTP body limit: twice the gRPC message limit, because base64 in JSON enlarges a
   * message by a third. The gRPC method enforces the exact limit on the decoded message.
   */
  private int maxBodyBytes() {
    return (int) Math.min(Integer.MAX_VALUE, config.maxMessageBytes() * 2L);
  }

  private HttpRequestLimiter newRequestLimiter(Channel channel) {
    return new HttpRequestLimiter(
        ClientConnection.of(channel), handlers.get().grpc(), maxBodyBytes(), config.timeouts());
  }

  /**
   * The first handler of every connection. Installs the TLS and protocol detection handlers, then
   * removes itself.
   */
  private final class ConnectionInitializer extends ChannelInboundHandlerAdapter {
    private final GrpcConnection grpc;

    ConnectionInitializer(GrpcConnection grpc) {
      this.grpc = grpc;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
      ChannelPipeline pipeline = ctx.pipeline();
      MethodRegistry methodRegistry = handlers.get().grpc();
      connections.add(ctx.channel());
      ClientConnection connection =
          ClientConnection.install(ctx.channel(), pool, methodRegistry.clients());
      ConnectionOwners.onHttpRequest(methodRegistry, connection, name -> null);
      connection.replaceOldestIfAnonymous(config.limits().maxConnections() - connections.size());
      pipeline.addAfter(
          ctx.name(),
          null,
          new ProtocolDetectionHandler(
              MultiProtocolNegotiator.this, grpc, methodRegistry.readiness()));
      if (tls != null) {
        pipeline.addAfter(
            ctx.name(), null, tlsOptional ? new OptionalTlsHandler(tls) : sslHandler(ctx, tls));
        pipeline.addAfter(
            ctx.name(), null, IncompleteFrameBuffer.forTls(connection.memory()::charge));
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
}
