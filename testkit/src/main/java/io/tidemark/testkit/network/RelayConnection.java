package io.tidemark.testkit.network;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** One proxied connection of a {@link TcpRelay}. All state is confined to the event loop. */
final class RelayConnection {
  private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

  private final Channel clientChannel;
  private final RelayHandler clientHandler;
  private final RelayHandler targetHandler;
  private @Nullable Channel target;

  /** Wraps an accepted channel. The connection to the target is opened by {@link #connect}. */
  RelayConnection(Channel clientChannel, boolean forwardOpen, boolean backwardOpen) {
    this.clientChannel = clientChannel;
    this.clientHandler = new RelayHandler(forwardOpen);
    this.targetHandler = new RelayHandler(backwardOpen);
  }

  /** Connects to the target port. Must be called on the event loop. */
  void connect(EventLoopGroup loop, int port) {
    clientChannel.pipeline().addLast(clientHandler);
    new Bootstrap()
        .group(loop)
        .channel(NioSocketChannel.class)
        .option(ChannelOption.AUTO_READ, false)
        .option(ChannelOption.TCP_NODELAY, true)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
        .handler(targetHandler)
        .connect(InetAddress.getLoopbackAddress(), port)
        .addListener(
            (ChannelFutureListener)
                connected -> {
                  if (connected.isSuccess()) {
                    onConnected(connected.channel());
                  } else {
                    RelayHandler.reset(clientChannel);
                  }
                });
  }

  private void onConnected(Channel connected) {
    target = connected;
    connected.closeFuture().addListener(closed -> releaseIfClosed());
    clientChannel.closeFuture().addListener(closed -> releaseIfClosed());
    clientHandler.start(clientChannel, connected);
    targetHandler.start(connected, clientChannel);
  }

  private void releaseIfClosed() {
    if (!clientChannel.isOpen() && (target == null || !target.isOpen())) {
      clientHandler.releaseBuffered();
      targetHandler.releaseBuffered();
    }
  }

  /** Enables or disables forwarding in each direction. May be called from any thread. */
  void setForwarding(boolean forward, boolean backward) {
    clientChannel
        .eventLoop()
        .execute(
            () -> {
              clientHandler.setForwarding(forward);
              targetHandler.setForwarding(backward);
            });
  }

  /** Resets both channels. May be called from any thread. */
  void reset() {
    clientChannel
        .eventLoop()
        .execute(
            () -> {
              RelayHandler.reset(clientChannel);
              RelayHandler.reset(target);
            });
  }
}
