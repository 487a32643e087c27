package io.tidemark.raftcore.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import io.tidemark.clusterconfig.tls.PeerAddressVerifier;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.concurrent.Futures;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Holds back a finished handshake until the {@link PeerAddressVerifier} has accepted the peer, and
 * then removes itself. It stops reading meanwhile, so it holds the data of one read at most. Runs
 * on the peer port's event loop.
 */
final class PeerAddressHandler extends ChannelInboundHandlerAdapter {
  /** Beyond this many lookups at once, a peer is rejected, and connects again. */
  private static final int MAX_LOOKUPS = 64;

  private static final PeerAddressVerifier VERIFIER =
      new PeerAddressVerifier(
          new ThreadPoolExecutor(
              0,
              MAX_LOOKUPS,
              1,
              TimeUnit.SECONDS,
              new SynchronousQueue<>(),
              DaemonThreads.factory("tidemark-peer-address")));

  private final Queue<Object> held = new ArrayDeque<>();
  private final Runnable onRejected;

  PeerAddressHandler(Runnable onRejected) {
    this.onRejected = onRejected;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event)
      throws SSLPeerUnverifiedException {
    if (!SslHandshakeCompletionEvent.SUCCESS.equals(event)) {
      ctx.fireUserEventTriggered(event);
    } else if (ctx.channel().remoteAddress() instanceof InetSocketAddress remote) {
      var session = ctx.pipeline().get(SslHandler.class).engine().getSession();
      ctx.channel().config().setAutoRead(false);
      Futures.whenComplete(
          VERIFIER.verify((X509Certificate) session.getPeerCertificates()[0], remote.getAddress()),
          (none, failure) -> onResult(ctx, failure),
          ctx.executor());
    } else {
      onResult(ctx, null); // a Unix socket has no address
    }
  }

  private void onResult(ChannelHandlerContext ctx, @Nullable Throwable failure) {
    if (!ctx.channel().isActive()) {
      return;
    }
    if (failure != null) {
      Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
      onRejected.run();
      ctx.fireUserEventTriggered(
          new SslHandshakeCompletionEvent(
              new SSLHandshakeException(cause == null ? "" : String.valueOf(cause.getMessage()))));
      var unused = ctx.close();
      return;
    }
    ctx.fireUserEventTriggered(SslHandshakeCompletionEvent.SUCCESS);
    while (!held.isEmpty()) {
      ctx.fireChannelRead(held.remove());
    }
    ctx.fireChannelReadComplete();
    if (!ctx.isRemoved()) {
      ctx.pipeline().remove(this);
    }
    ctx.channel().config().setAutoRead(true);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    held.add(message);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    held.forEach(ReferenceCountUtil::release);
    held.clear();
  }
}
