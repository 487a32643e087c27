package io.tidemark.raftcore.ratis.transport;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import io.tidemark.clusterconfig.tls.HandshakeFailureLogger;

/**
 * Wraps gRPC's server-side TLS negotiation to log failed handshakes; gRPC itself only closes the
 * connection. Runs on the peer port's event loop.
 */
final class PeerTlsNegotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
  private final InternalProtocolNegotiator.ProtocolNegotiator tls;

  PeerTlsNegotiator(SslContext context) {
    this.tls = InternalProtocolNegotiators.serverTls(context);
  }

  @Override
  public AsciiString scheme() {
    return tls.scheme();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    ChannelHandler negotiation = tls.newHandler(grpc);
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void handlerAdded(ChannelHandlerContext ctx) {
        ctx.pipeline().addBefore(ctx.name(), null, negotiation);
      }

      @Override
      public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        SslHandler ssl = ctx.pipeline().get(SslHandler.class);
        Throwable failure = ssl == null ? null : ssl.handshakeFuture().cause();
        Channel channel = ctx.channel();
        if (failure instanceof NotSslRecordException) {
          HandshakeFailureLogger.PEER.logPlaintext(channel.remoteAddress(), channel.localAddress());
        } else if (failure != null) {
          HandshakeFailureLogger.PEER.logFailure(
              channel.remoteAddress(), channel.localAddress(), failure);
        }
        // Remove this handler, because one failure raises several exceptions.
        ctx.pipeline().remove(this);
        ctx.fireExceptionCaught(cause);
      }
    };
  }

  @Override
  public void close() {
    tls.close();
  }
}
