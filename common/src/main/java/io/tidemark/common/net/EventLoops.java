package io.tidemark.common.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.TimeUnit;

/** Creates event loops and listeners that use epoll where it is available, and NIO otherwise. */
public final class EventLoops {
  private EventLoops() {}

  /** Creates event loops on daemon threads. */
  public static EventLoopGroup create(String name, int threads) {
    return new MultiThreadIoEventLoopGroup(
        threads,
        new DefaultThreadFactory(name, true),
        Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
  }

  /** Creates an unbound TCP listener for the loops of {@link #create}. */
  public static ServerChannel newTcpListener() {
    return Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
  }

  /**
   * Closes a connection, on its event loop. Bypasses the pipeline, where the handlers of TLS and
   * HTTP/2 would wait for the client.
   */
  public static void closeNow(Channel connection) {
    // A context passes the request only to the handlers before its own.
    ChannelHandlerContext first = connection.pipeline().firstContext();
    var unused = first == null ? connection.close() : first.close();
  }

  /** Shuts event loops down in the background, once the calls on them have finished. */
  public static void shutDown(EventLoopGroup eventLoops) {
    var unused = eventLoops.shutdownGracefully(200, 2000, TimeUnit.MILLISECONDS);
  }
}
