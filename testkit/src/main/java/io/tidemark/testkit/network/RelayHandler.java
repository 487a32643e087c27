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
 * One end of a connection through a relay: what it receives goes to the other end, its close
 * included. It reads a buffer only when the last one has left, and holds what it has read while its
 * gate is closed, which is one buffer. Thread: the event loop, for everything.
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

  /** Begins to read. */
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

  /** Forgets what is held: nobody is left to take it. */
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
    reset(context.channel()); // its owner has reset it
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

  /** Ends a connection by a reset, as a killed process does: nobody takes it for an orderly end. */
  static void reset(@Nullable Channel channel) {
    if (channel != null && channel.isOpen()) {
      channel.config().setOption(ChannelOption.SO_LINGER, 0);
      channel.close();
    }
  }
}
