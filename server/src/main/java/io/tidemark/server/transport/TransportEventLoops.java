package io.tidemark.server.transport;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.tidemark.common.concurrent.ThreadCounts;
import java.util.concurrent.TimeUnit;

/**
 * The Netty event loops of one {@link TransportServer}. Uses epoll where available, and NIO
 * otherwise.
 */
final class TransportEventLoops {
  private static final long SHUTDOWN_TIMEOUT_SECONDS = 2;

  private final boolean epoll = Epoll.isAvailable();
  private final EventLoopGroup bossGroup;
  private final EventLoopGroup workerGroup;

  TransportEventLoops(String member) {
    IoHandlerFactory io = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    int workerCount = ThreadCounts.current().clientEventLoops();
    bossGroup = newGroup(1, "tidemark-" + member + "-accept", io);
    workerGroup = newGroup(workerCount, "tidemark-" + member + "-transport", io);
  }

  private static EventLoopGroup newGroup(int threads, String name, IoHandlerFactory io) {
    return new MultiThreadIoEventLoopGroup(threads, new DefaultThreadFactory(name, true), io);
  }

  EventLoopGroup bossGroup() {
    return bossGroup;
  }

  EventLoopGroup workerGroup() {
    return workerGroup;
  }

  ServerChannel newTcpChannel() {
    return epoll ? new EpollServerSocketChannel() : new NioServerSocketChannel();
  }

  /** Creates a Unix domain socket channel, which requires epoll. */
  ServerChannel newUnixChannel() {
    if (!epoll) {
      throw new UnsupportedOperationException("unix sockets need epoll");
    }
    return new EpollServerDomainSocketChannel();
  }

  /** Shuts down the event loops and waits up to two seconds for each group to terminate. */
  void close() {
    var bossTermination =
        bossGroup.shutdownGracefully(0, SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    var workerTermination =
        workerGroup.shutdownGracefully(0, SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    bossTermination.awaitUninterruptibly(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    workerTermination.awaitUninterruptibly(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
