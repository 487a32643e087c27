package io.tidemark.server.flow;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AttributeKey;
import io.tidemark.common.net.ConnectionQuota;
import io.tidemark.common.net.EventLoops;
import java.net.SocketAddress;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Enforces the connection quota on the listeners of one transport server.
 *
 * <p>A few <i>overflow</i> connections are accepted beyond the quota, each for a single HTTP GET
 * that must arrive within two seconds. Health probes and metrics are thus served even while idle
 * clients hold the whole quota, so an orchestrator does not restart a healthy member. A new
 * overflow connection evicts the oldest one that has sent no request, so silent clients cannot hold
 * these slots either. Any other connection beyond the quota is closed without being read.
 *
 * <p>Runs on the acceptor's event loop; the static methods run on the connection's event loop.
 */
@ChannelHandler.Sharable
public final class ConnectionLimiter extends ChannelInboundHandlerAdapter {
  private static final int MAX_OVERFLOW_CONNECTIONS = 24;

  /**
   * Maximum connections beyond the quota that have not sent a request yet; one more evicts the
   * oldest. Lower than {@link #MAX_OVERFLOW_CONNECTIONS}, because an evicted connection still
   * counts against that limit until it has closed.
   */
  private static final int MAX_UNSERVED_CONNECTIONS = 16;

  private static final long REQUEST_TIMEOUT_SECONDS = 2;
  private static final long RESPONSE_TIMEOUT_SECONDS = 10;

  /**
   * Whether the connection has used its one allowed request. Set only on connections accepted
   * beyond the quota.
   */
  private static final AttributeKey<Boolean> SERVED =
      AttributeKey.valueOf(ConnectionLimiter.class, "SERVED");

  private final ConnectionQuota quota;

  private final Semaphore overflowPermits = new Semaphore(MAX_OVERFLOW_CONNECTIONS);

  /**
   * Connections beyond the quota that have sent no request, oldest first: the candidates for
   * eviction. Those since served or closed are removed when the next one is added.
   */
  private final Queue<Channel> unserved = new ConcurrentLinkedQueue<>();

  public ConnectionLimiter(ConnectionQuota quota) {
    this.quota = quota;
  }

  /** Returns whether a connection was accepted beyond the quota. */
  public static boolean isOverflow(Channel connection) {
    return connection.hasAttr(SERVED);
  }

  /**
   * Returns whether a request may be served. A connection accepted beyond the quota is allowed only
   * one GET.
   */
  public static boolean tryAdmitRequest(Channel connection, boolean isGet) {
    return !isOverflow(connection) || (isGet && !connection.attr(SERVED).getAndSet(true));
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object accepted) {
    Channel connection = (Channel) accepted;
    if (quota.tryAcquire()) {
      long acceptedNanos = System.nanoTime();
      var unused = connection.closeFuture().addListener(closed -> quota.release(acceptedNanos));
      ctx.fireChannelRead(connection);
    } else if (overflowPermits.tryAcquire()) {
      acceptOverflow(ctx, connection);
    } else {
      quota.recordRejection(connection.remoteAddress());
      connection.unsafe().closeForcibly(); // close() needs an event loop; none is assigned yet
    }
  }

  private void acceptOverflow(ChannelHandlerContext ctx, Channel connection) {
    SocketAddress remote = connection.remoteAddress();
    connection.attr(SERVED).set(false);
    var unused =
        connection
            .closeFuture()
            .addListener(closed -> {
              overflowPermits.release();
              if (!connection.attr(SERVED).get()) {
                quota.recordRejection(remote);
              }
            });
    ctx.fireChannelRead(connection); // registers the channel with an event loop
    closeAfter(connection, REQUEST_TIMEOUT_SECONDS, false);
    closeAfter(connection, RESPONSE_TIMEOUT_SECONDS, true);
    unserved.removeIf(other -> !other.isOpen() || other.attr(SERVED).get());
    unserved.add(connection);
    if (unserved.size() > MAX_UNSERVED_CONNECTIONS) {
      evict(ctx.channel(), unserved.remove());
    }
  }

  /**
   * Closes {@code oldest} unless it has sent a request by now, and pauses accepting until that is
   * done. New connections wait in the listen backlog meanwhile, so they cannot evict a health probe
   * before its request has been read.
   */
  private static void evict(Channel listener, Channel oldest) {
    listener.config().setAutoRead(false);
    oldest
        .eventLoop()
        .execute(() -> {
          close(oldest, false);
          listener.config().setAutoRead(true);
        });
  }

  private static void close(Channel connection, boolean evenIfServed) {
    if (evenIfServed || !connection.attr(SERVED).get()) {
      EventLoops.closeNow(connection);
    }
  }

  private static void closeAfter(Channel connection, long seconds, boolean evenIfServed) {
    Runnable close = () -> close(connection, evenIfServed);
    var timer = connection.eventLoop().schedule(close, seconds, TimeUnit.SECONDS);
    var unused = connection.closeFuture().addListener(closed -> timer.cancel(false));
  }
}
