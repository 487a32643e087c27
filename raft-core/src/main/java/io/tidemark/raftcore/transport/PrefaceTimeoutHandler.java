package io.tidemark.raftcore.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.timeout.ReadTimeoutHandler;
import java.net.SocketTimeoutException;

/**
 * Closes a new plaintext connection unless the peer begins its HTTP/2 preface (RFC 9113, 3.4) in
 * time. gRPC would wait forever if a proxy accepts the connection while the peer is down, and never
 * forwards it. With TLS, the handshake has a timeout. Confined to the connection's event loop.
 */
final class PrefaceTimeoutHandler extends ReadTimeoutHandler {
  /** etcd's read timeout for a peer connection. */
  private static final int TIMEOUT_SECONDS = 5;

  PrefaceTimeoutHandler() {
    super(TIMEOUT_SECONDS);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ctx.pipeline().remove(this);
    ctx.fireChannelRead(message);
  }

  @Override
  protected void readTimedOut(ChannelHandlerContext ctx) {
    // gRPC reports an IOException as UNAVAILABLE, like any other failure to connect.
    ctx.fireExceptionCaught(
        new SocketTimeoutException("the peer accepted the connection, but did not respond"));
    var unused = ctx.close();
  }
}
