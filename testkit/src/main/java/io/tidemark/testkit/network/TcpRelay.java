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
 * A TCP proxy that listens on a fixed loopback port and forwards to a target port that can change.
 * While it has no target, it resets new connections immediately.
 *
 * <p>Forwarding can be disabled in each direction. The data is then held back, as when a network
 * drops packets and TCP retransmits them, and the sender experiences backpressure. The data arrives
 * in order once forwarding is enabled again. Thread-safe.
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

  /** Sets the target of new connections. Existing connections are not affected. */
  synchronized void setTargetPort(int port) {
    targetPort = port;
  }

  /** Removes the target and resets all open connections. */
  synchronized void detach() {
    targetPort = NO_TARGET;
    resetConnections();
  }

  /** Resets all open connections. New connections are still accepted. */
  synchronized void resetConnections() {
    connections.forEach(RelayConnection::reset);
  }

  /**
   * Enables or disables each direction. {@code forward} is from the connecting client to the
   * target.
   */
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
