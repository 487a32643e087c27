package io.tidemark.testkit.network;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the data and the close event of one channel to its peer channel. It reads the next
 * buffer only after the previous one has been written (backpressure), so it holds at most one
 * buffer while forwarding is disabled. Confined to the event loop.
 */
final class RelayHandler extends ChannelInboundHandlerAdapter {
  private final Queue<Object> buffered = new ArrayDeque<>();
  private boolean forwarding;
  private boolean inputClosed;
  private @Nullable Channel channel;
  private @Nullable Channel peerChannel;

  RelayHandler(boolean forwarding) {
    this.forwarding = forwarding;
  }

  /** Starts reading, or resets both channels if either is already closed. */
  void start(Channel self, Channel target) {
    channel = self;
    peerChannel = target;
    if (!self.isActive() || !target.isActive()) {
      reset(self);
      reset(target);
    } else {
      setForwarding(forwarding);
    }
  }

  void setForwarding(boolean enabled) {
    forwarding = enabled;
    Channel self = channel;
    if (!forwarding || self == null) {
      return;
    }
    for (Object bytes = buffered.poll(); bytes != null; bytes = buffered.poll()) {
      forward(bytes);
    }
    if (inputClosed) {
      forwardClose();
    } else {
      self.read();
    }
  }

  /** Releases the buffered data. Called after both channels have closed. */
  void releaseBuffered() {
    buffered.forEach(ReferenceCountUtil::release);
    buffered.clear();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) {
    if (forwarding) {
      forward(bytes);
    } else {
      buffered.add(bytes);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    inputClosed = true;
    if (forwarding) {
      forwardClose();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    reset(context.channel()); // typically a reset by the remote end
  }

  private void forward(Object bytes) {
    Channel target = peerChannel;
    if (target == null) {
      ReferenceCountUtil.release(bytes);
      return;
    }
    target.writeAndFlush(bytes).addListener(sent -> onSent(sent.isSuccess()));
  }

  private void onSent(boolean success) {
    Channel self = channel;
    if (self == null) {
      return;
    }
    if (!success) {
      reset(self);
    } else if (forwarding) {
      self.read();
    }
  }

  private void forwardClose() {
    Channel target = peerChannel;
    if (target != null && target.isActive()) {
      target.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    }
  }

  /**
   * Closes the channel with a TCP RST, as for a killed process, so that the remote end does not see
   * an orderly shutdown.
   */
  static void reset(@Nullable Channel channel) {
    if (channel != null && channel.isOpen()) {
      channel.config().setOption(ChannelOption.SO_LINGER, 0);
      channel.close();
    }
  }
}
