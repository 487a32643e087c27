package io.tidemark.server.transport.limits;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AttributeKey;
import io.tidemark.raftcore.metrics.ConnectionQuota;
import java.net.SocketAddress;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Applies the connection quota to the listeners of one edge.
 *
 * <p>A few <i>overflow</i> connections are accepted beyond the quota, each for one HTTP GET that it
 * has to send at once. So health probes and metrics are still served while idle clients hold the
 * whole quota, and an orchestrator does not restart a healthy member. A new connection displaces
 * the oldest one that has sent no request, so silent clients cannot hold these slots either. Any
 * other connection beyond the quota is closed unread.
 *
 * <p>Thread: the acceptor's event loop; the static methods run on the connection's.
 */
@ChannelHandler.Sharable
public final class ConnectionLimiter extends ChannelInboundHandlerAdapter {
  private static final int MAX_OVERFLOW_CONNECTIONS = 24;

  /** Fewer than all, since a displaced connection keeps its descriptor until it has closed. */
  private static final int MAX_UNSERVED_CONNECTIONS = 16;

  private static final long REQUEST_TIMEOUT_SECONDS = 2;
  private static final long RESPONSE_TIMEOUT_SECONDS = 10;

  /** Set on overflow connections only: whether a request was served. */
  private static final AttributeKey<Boolean> SERVED =
      AttributeKey.valueOf(ConnectionLimiter.class, "SERVED");

  private final ConnectionQuota quota;
  private final Semaphore overflowPermits = new Semaphore(MAX_OVERFLOW_CONNECTIONS);

  /** Overflow connections, oldest first; served and closed ones are dropped at the next accept. */
  private final Queue<Channel> unserved = new ConcurrentLinkedQueue<>();

  public ConnectionLimiter(ConnectionQuota quota) {
    this.quota = quota;
  }

  /** Whether a connection was accepted beyond the quota. */
  public static boolean isOverflow(Channel connection) {
    return connection.hasAttr(SERVED);
  }

  /** Whether a request may be served on a connection. */
  public static boolean tryAdmitRequest(Channel connection, boolean isGet) {
    return !isOverflow(connection) || (isGet && !connection.attr(SERVED).getAndSet(true));
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object accepted) {
    Channel connection = (Channel) accepted;
    if (quota.tryAcquire()) {
      var unused = connection.closeFuture().addListener(closed -> quota.release());
      ctx.fireChannelRead(connection);
    } else if (overflowPermits.tryAcquire()) {
      acceptOverflow(ctx, connection);
    } else {
      quota.recordRejection(connection.remoteAddress());
      connection.unsafe().closeForcibly(); // it has no event loop yet
    }
  }

  private void acceptOverflow(ChannelHandlerContext ctx, Channel connection) {
    SocketAddress remote = connection.remoteAddress();
    connection.attr(SERVED).set(false);
    var unused =
        connection
            .closeFuture()
            .addListener(
                closed -> {
                  overflowPermits.release();
                  if (!connection.attr(SERVED).get()) {
                    quota.recordRejection(remote);
                  }
                });
    ctx.fireChannelRead(connection); // gives it an event loop
    closeAfter(connection, REQUEST_TIMEOUT_SECONDS, false);
    closeAfter(connection, RESPONSE_TIMEOUT_SECONDS, true);
    unserved.removeIf(other -> !other.isOpen() || other.attr(SERVED).get());
    unserved.add(connection);
    if (unserved.size() > MAX_UNSERVED_CONNECTIONS) {
      evict(ctx.channel(), unserved.remove());
    }
  }

  /**
   * Accepts nothing until the oldest connection has closed. So new connections wait in the listen
   * backlog, and cannot displace a probe faster than the event loops read.
   */
  private static void evict(Channel listener, Channel oldest) {
    listener.config().setAutoRead(false);
    oldest
        .eventLoop()
        .execute(
            () -> {
              close(oldest, false);
              listener.config().setAutoRead(true);
            });
  }

  private static void close(Channel connection, boolean evenIfServed) {
    if (evenIfServed || !connection.attr(SERVED).get()) {
      // Not through the pipeline: HTTP/2 would wait for open streams.
      connection.unsafe().close(connection.voidPromise());
    }
  }

  private static void closeAfter(Channel connection, long seconds, boolean evenIfServed) {
    Runnable close = () -> close(connection, evenIfServed);
    var timer = connection.eventLoop().schedule(close, seconds, TimeUnit.SECONDS);
    var unused = connection.closeFuture().addListener(closed -> timer.cancel(false));
  }
}
