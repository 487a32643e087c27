package io.tidemark.server.transport.http2;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerBuilder;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import io.tidemark.server.flow.ClientConnection;
import io.tidemark.server.flow.IncompleteFrameBuffer;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.MethodRegistry;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection that gRPC has accepted. gRPC sees none of its bytes before {@link #startHttp2}, so
 * it can serve HTTP/1.1 instead. Confined to the connection's event loop.
 */
public final class GrpcConnection {
  private static final Logger LOG = LoggerFactory.getLogger(GrpcConnection.class);

  private final GrpcHttp2ConnectionHandler grpc;

  private GrpcConnection(GrpcHttp2ConnectionHandler grpc) {
    this.grpc = grpc;
  }

  /** Makes a server begin the pipeline of each new connection with a handler of the caller. */
  public static void intercept(
      NettyServerBuilder builder, Function<GrpcConnection, ChannelHandler> firstHandler) {
    builder.protocolNegotiator(
        new InternalProtocolNegotiator.ProtocolNegotiator() {
          @Override
          public AsciiString scheme() {
            return AsciiString.of("http"); // gRPC reads it only on the client side
          }

          @Override
          public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
            return firstHandler.apply(new GrpcConnection(grpc));
          }

          @Override
          public void close() {}
        });
    // An application that embeds a member may have grpc-census, which would trace every call.
    InternalNettyServerBuilder.setStatsEnabled(builder, false);
    InternalNettyServerBuilder.setTracingEnabled(builder, false);
  }

  /**
   * Adds gRPC's HTTP/2 handler, and those that support it, after the handler of {@code ctx}.
   *
   * @param maxMessageBytes the size above which gRPC rejects a message without reading it
   * @param httpInitializer adds the handlers to the channel of a stream that is not gRPC
   */
  public void startHttp2(
      ChannelHandlerContext ctx,
      ListenerMode mode,
      MethodRegistry methods,
      int maxMessageBytes,
      Consumer<Channel> httpInitializer) {
    ChannelPipeline pipeline = ctx.pipeline();
    ClientConnection connection = ClientConnection.of(ctx.channel());
    Attributes.Builder attributes = CallAttributes.of(connection);
    SslHandler ssl = pipeline.get(SslHandler.class);
    if (ssl != null) {
      attributes.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, ssl.engine().getSession());
    }
    Http2Backpressure backpressure = new Http2Backpressure(grpc, connection);
    Http2Connection.PropertyKey callKey = grpc.connection().newKey();

    // Each listener wraps the one before it, so a frame passes them from the last to the first.
    Http2ConnectionDecoder decoder = grpc.decoder();
    Http2WriteScheduler writes = new Http2WriteScheduler(grpc, connection.memory());
    decoder.frameListener(writes);
    decoder.frameListener(
        new GrpcFlowControl(
            grpc, backpressure, connection.memory(), methods, callKey, maxMessageBytes));
    decoder.frameListener(new Http2StreamRouter(grpc, mode, httpInitializer));
    decoder.frameListener(
        new Http2StreamLimiter(
            grpc, backpressure, connection, methods, attributes.build(), callKey, mode));

    // The handler must be in the pipeline before handleProtocolNegotiationCompleted is called.
    pipeline.addAfter(ctx.name(), null, grpc);
    pipeline.addAfter(ctx.name(), null, new ForcefulCloseHandler(grpc.connection()));
    pipeline.addAfter(ctx.name(), null, new BdpPingThrottle());
    pipeline.addAfter(ctx.name(), null, new OutOfMemoryHandler());
    pipeline.addAfter(
        ctx.name(), null, IncompleteFrameBuffer.forHttp2(connection.memory()::charge));
    if (ssl == null) { // SslHandler already coalesces writes
      pipeline.addAfter(ctx.name(), null, new WriteCoalescingHandler());
    }
    ChannelHandlerContext grpcContext = pipeline.context(grpc);
    attributes.set(
        CallAttributes.RESPONSE_WRITER,
        headers -> new Http2ResponseWriter(grpcContext, grpc, StreamIdHeader.get(headers), writes));
    grpc.handleProtocolNegotiationCompleted(attributes.build(), null);
    backpressure.start(grpcContext);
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
