package io.tidemark.raftcore.ratis.transport;

import io.tidemark.clusterconfig.tls.HandshakeFailureLogger;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.NotSslRecordException;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandler;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;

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
