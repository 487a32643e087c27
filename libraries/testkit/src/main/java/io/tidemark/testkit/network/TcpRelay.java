package io.tidemark.testkit.network;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Set;

/**
 * A TCP proxy that listens on a fixed loopback port and forwards to a target port that can change.
 * While it has no target, it resets new connections immediately.
 *
 * <p>Each direction can be delayed or closed. The data is then held back, as when a network drops
 * packets and TCP retransmits them, and the sender experiences backpressure. The data arrives in
 * order once the direction is open again. Thread-safe.
 */
final class TcpRelay {
  /** The address of every relay and target, even in a JVM that prefers IPv6 addresses. */
  static final String HOST = "127.0.0.1";

  private static final int NO_TARGET = 0;
  private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

  /** From the connecting client to the target. */
  final TrafficShaper forward = new TrafficShaper();

  /** From the target to the connecting client. */
  final TrafficShaper backward = new TrafficShaper();

  private final EventLoopGroup loop;
  private final int port;

  /** Replaced by {@link #setListening}, whose callers take turns. */
  private volatile Channel listener;

  /**
   * One handler for each direction of each connection, kept until the channel that it writes to
   * closes.
   */
  @GuardedBy("this")
  private final Set<RelayHandler> handlers = new HashSet<>();

  @GuardedBy("this")
  private int targetPort = NO_TARGET;

  /** Listens on a port, or on a free one for 0. Blocks. */
  TcpRelay(EventLoopGroup loop, int port) {
    this.loop = loop;
    this.listener = listen(port);
    this.port = ((InetSocketAddress) listener.localAddress()).getPort();
  }

  private Channel listen(int localPort) {
    ChannelFuture bind =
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
            .bind(HOST, localPort)
            .awaitUninterruptibly();
    if (!bind.isSuccess()) {
      throw new UncheckedIOException(
          "failed to listen on "
              + HOST
              + ":"
              + localPort
              + " ("
              + bind.cause().getMessage()
              + "); free the port or choose another",
          new IOException(bind.cause()));
    }
    return bind.channel();
  }

  int port() {
    return port;
  }

  /** Closes the port and resets its connections, or opens it again. Blocks. */
  void setListening(boolean listening) {
    if (listening && !listener.isOpen() && !loop.isShuttingDown()) {
      listener = listen(port);
    } else if (!listening) {
      listener.close().syncUninterruptibly();
      resetConnections();
    }
  }

  /** Sets the target of new connections. Existing connections are not affected. */
  synchronized void setTargetPort(int port) {
    targetPort = port;
  }

  synchronized int targetPort() {
    return targetPort;
  }

  /** Removes the target and resets all open connections. */
  synchronized void detach() {
    targetPort = NO_TARGET;
    resetConnections();
  }

  /** Resets all open connections. New connections are still accepted. */
  synchronized void resetConnections() {
    handlers.forEach(RelayHandler::abort);
  }

  /** Sets whether data is forwarded or held back, towards the target and back to the client. */
  synchronized void setForwarding(boolean forwardOpen, boolean backwardOpen) {
    forward.setOpen(forwardOpen);
    backward.setOpen(backwardOpen);
    handlers.forEach(RelayHandler::resume);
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
    int port = targetPort;
    ChannelFuture connect =
        new Bootstrap()
            .group(loop)
            .channel(NioSocketChannel.class)
            .option(ChannelOption.AUTO_READ, false)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
            .handler(new ChannelInboundHandlerAdapter())
            .connect(HOST, port);
    connect.addListener(done -> onConnected(clientChannel, connect, port));
  }

  private synchronized void onConnected(Channel clientChannel, ChannelFuture connect, int port) {
    if (connect.isSuccess() && port == targetPort) {
      relay(clientChannel, connect.channel(), forward);
      relay(connect.channel(), clientChannel, backward);
    } else {
      RelayHandler.reset(clientChannel);
      RelayHandler.reset(connect.channel());
    }
  }

  @GuardedBy("this")
  private void relay(Channel source, Channel destination, TrafficShaper shaper) {
    RelayHandler handler = new RelayHandler(source, destination, shaper);
    source.pipeline().addLast(handler);
    handlers.add(handler);
    destination.closeFuture().addListener(closed -> remove(handler));
    handler.resume();
  }

  private synchronized void remove(RelayHandler handler) {
    handlers.remove(handler);
  }
}
