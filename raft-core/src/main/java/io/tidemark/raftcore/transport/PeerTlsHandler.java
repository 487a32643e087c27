package io.tidemark.raftcore.transport;

import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.tidemark.clusterconfig.tls.HandshakeFailureLogger;
import io.tidemark.common.net.TlsAcceptor;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Puts a {@link TlsAcceptor} in front of gRPC, and logs failed handshakes. Runs on the peer port's
 * event loop.
 */
final class PeerTlsHandler extends ChannelInboundHandlerAdapter {
  private final PeerTls tls;
  private final ChannelHandler plaintext;

  /** gRPC's signal to start the negotiation, which is passed on after the handshake. */
  private @Nullable Object negotiationEvent;

  /** Creates the handler, which gRPC's {@code plaintext} handler replaces after the handshake. */
  PeerTlsHandler(PeerTls tls, ChannelHandler plaintext) {
    this.tls = tls;
    this.plaintext = plaintext;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    ctx.pipeline().addBefore(ctx.name(), null, tls.acceptor().newHandler(ctx.channel()));
    if (tls.verifiesAddress()) {
      ctx.pipeline()
          .addBefore(
              ctx.name(), null, new PeerAddressHandler(tls.acceptor()::countFailedHandshake));
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof ProtocolNegotiationEvent) {
      negotiationEvent = event;
    } else if (!(event instanceof SslHandshakeCompletionEvent handshake)) {
      ctx.fireUserEventTriggered(event);
    } else if (handshake.isSuccess()) {
      ctx.pipeline().replace(this, null, plaintext);
      ctx.fireUserEventTriggered(Objects.requireNonNull(negotiationEvent));
    } else {
      logFailure(ctx.channel(), handshake.cause());
      ctx.fireExceptionCaught(handshake.cause());
    }
  }

  private static void logFailure(Channel channel, Throwable failure) {
    if (failure instanceof NotSslRecordException) {
      HandshakeFailureLogger.PEER.logPlaintext(channel.remoteAddress(), channel.localAddress());
    } else {
      HandshakeFailureLogger.PEER.logFailure(
          channel.remoteAddress(), channel.localAddress(), failure);
    }
  }
}
