package io.tidemark.testkit.network;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Set;

/**
 * Listens on a loopback port that it keeps for good, and passes bytes on to a target that may come
 * and go. Without a target connections are broken as soon as they are made. Each direction has a
 * gate: closed, it holds bytes back as a network that drops packets does, and they arrive in order
 * once it opens; meanwhile the sender feels back pressure. Thread-safe.
 */
final class TcpRelay {
  private static final int NO_TARGET = 0;

  private final EventLoopGroup loop;
  private final Channel listener;

  @GuardedBy("this")
  private final Set<RelayConnection> connections = new HashSet<>();

  @GuardedBy("this")
  private int targetPort = NO_TARGET;

  @GuardedBy("this")
  private boolean forwardOpen = true;

  @GuardedBy("this")
  private boolean backwardOpen = true;

  TcpRelay(EventLoopGroup loop) {
    this.loop = loop;
    this.listener =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .childOption(ChannelOption.AUTO_READ, false)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel clientChannel) {
                    accept(clientChannel);
                  }
                })
            .bind(InetAddress.getLoopbackAddress(), 0)
            .syncUninterruptibly()
            .channel();
  }

  int port() {
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  /** From now on connections lead to that port; those that are open stay as they are. */
  synchronized void setTargetPort(int port) {
    targetPort = port;
  }

  /** From now on there is nobody at the other end; what is open breaks. */
  synchronized void detach() {
    targetPort = NO_TARGET;
    resetConnections();
  }

  /** Breaks what is open; new connections may be made. */
  synchronized void resetConnections() {
    connections.forEach(RelayConnection::reset);
  }

  /** Sets the gates; {@code forward} is the way of what a dialer sends. */
  synchronized void setForwarding(boolean forward, boolean backward) {
    forwardOpen = forward;
    backwardOpen = backward;
    connections.forEach(connection -> connection.setForwarding(forward, backward));
  }

  void close() {
    listener.close().syncUninterruptibly();
    detach();
  }

  private synchronized void accept(Channel clientChannel) {
    if (targetPort == NO_TARGET) {
      RelayHandler.reset(clientChannel);
      return;
    }
    RelayConnection connection = new RelayConnection(clientChannel, forwardOpen, backwardOpen);
    connections.add(connection);
    clientChannel.closeFuture().addListener(closed -> removeConnection(connection));
    connection.connect(loop, targetPort);
  }

  private synchronized void removeConnection(RelayConnection connection) {
    connections.remove(connection);
  }
}
