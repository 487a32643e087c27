package io.tidemark.server.transport.http2;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Slows down the pings with which grpc-go estimates the bandwidth-delay product (BDP). It sends one
 * whenever it receives data and has none outstanding. Each small response or event would therefore
 * cost another wake-up, read and write on both sides.
 *
 * <p>This handler holds the acknowledgement back until {@link #INTERVAL_NANOS} have passed or
 * {@link #INTERVAL_BYTES} have been sent since the previous one. A transfer that is limited by the
 * client's window sends more than that in each round trip, so the window grows as fast as without
 * it. Other pings, such as keepalives, are acknowledged at once.
 *
 * <p>Netty begins a buffer with each frame's header. Confined to the connection's event loop.
 */
final class BdpPingThrottle extends ChannelOutboundHandlerAdapter {
  static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Half of the smallest window. */
  static final int INTERVAL_BYTES = Http2CodecUtil.DEFAULT_WINDOW_SIZE / 2;

  /** A PING frame with the flag ACK, and the payload of grpc-go's {@code bdpPing}. */
  private static final ByteBuf ACK =
      Unpooled.unreleasableBuffer(
          Unpooled.wrappedBuffer(
              ByteBufUtil.decodeHexDump("000008060100000000" + "02041010090e0707")));

  // RFC 9113, section 4.1.
  private static final int TYPE_OFFSET = 3;

  /** What is left of the current frame, whose payload could look like an acknowledgement. */
  private int frameBytes;

  private long bytesSinceAck = INTERVAL_BYTES;
  private long ackNanos;

  /** Sends the acknowledgement that is held back, if there is one. */
  private @Nullable Future<?> timer;

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf bytes && bytes.isReadable()) {
      if (frameBytes == 0) {
        if (bytes.equals(ACK) && tryHold(ctx)) {
          bytes.release();
          promise.trySuccess();
          return;
        }
        // Unlike other frames, DATA is never in the middle of a header block.
        if (bytesSinceAck >= INTERVAL_BYTES
            && bytes.getByte(bytes.readerIndex() + TYPE_OFFSET) == Http2FrameTypes.DATA) {
          release(ctx);
        }
        frameBytes =
            Http2CodecUtil.FRAME_HEADER_LENGTH + bytes.getUnsignedMedium(bytes.readerIndex());
      }
      frameBytes -= bytes.readableBytes();
      bytesSinceAck += bytes.readableBytes();
    }
    var unused = ctx.write(message, promise);
  }

  private boolean tryHold(ChannelHandlerContext ctx) {
    long remainingNanos = ackNanos + INTERVAL_NANOS - ctx.executor().ticker().nanoTime();
    if (timer != null || bytesSinceAck >= INTERVAL_BYTES || remainingNanos <= 0) {
      onAck(ctx);
      return false;
    }
    Runnable send =
        () -> {
          release(ctx);
          ctx.flush();
        };
    timer = ctx.executor().schedule(send, remainingNanos, TimeUnit.NANOSECONDS);
    return true;
  }

  private void release(ChannelHandlerContext ctx) {
    if (cancelTimer()) {
      onAck(ctx);
      var unused = ctx.write(ACK.duplicate());
    }
  }

  private void onAck(ChannelHandlerContext ctx) {
    bytesSinceAck = 0;
    ackNanos = ctx.executor().ticker().nanoTime();
  }

  /** Returns whether an acknowledgement was held back. */
  private boolean cancelTimer() {
    Future<?> held = timer;
    timer = null;
    if (held != null) {
      held.cancel(false);
    }
    return held != null;
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    cancelTimer();
  }
}
