package io.tidemark.testkit.network;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * Forwards the data and the close event of one channel to another, in order, when the {@link
 * TrafficShaper} allows it. It stops reading while {@value #MAX_CHUNKS} chunks are held back or
 * being written (backpressure). Confined to the event loop, except where noted.
 */
final class RelayHandler extends SimpleChannelInboundHandler<ByteBuf> {
  private static final int MAX_CHUNKS = 64;

  /**
   * The bytes of one socket read, copied to the heap so that chunks that are never forwarded leak
   * no pooled Netty buffers.
   *
   * @param bytes the unpooled data, or an empty buffer at the end of the stream
   */
  private record Chunk(ByteBuf bytes, long dueNanos) {}

  private final Channel source;
  private final Channel destination;
  private final TrafficShaper shaper;
  private final Queue<Chunk> held = new ArrayDeque<>();
  private int unwrittenChunks;
  private volatile boolean aborted;

  RelayHandler(Channel source, Channel destination, TrafficShaper shaper) {
    this.source = source;
    this.destination = destination;
    this.shaper = shaper;
  }

  /**
   * Forwards the held data whose delay has elapsed, unless traffic is blocked, and continues to
   * read. May be called from any thread.
   */
  void resume() {
    source.eventLoop().execute(this::forwardDueChunks);
  }

  /** Discards the held data and resets both channels. May be called from any thread. */
  void abort() {
    aborted = true;
    destination
        .eventLoop()
        .execute(() -> {
          reset(source);
          reset(destination);
        });
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
    hold(Unpooled.wrappedBuffer(ByteBufUtil.getBytes(bytes)));
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    hold(Unpooled.EMPTY_BUFFER);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    reset(source); // typically a reset by the remote end
  }

  private void hold(ByteBuf bytes) {
    long delayNanos = shaper.onChunk(bytes.readableBytes());
    held.add(new Chunk(bytes, System.nanoTime() + delayNanos));
    unwrittenChunks++;
    if (delayNanos > 0) {
      source.eventLoop().schedule(this::forwardDueChunks, delayNanos, TimeUnit.NANOSECONDS);
    }
    forwardDueChunks();
  }

  private void forwardDueChunks() {
    while (!aborted
        && shaper.isOpen()
        && !held.isEmpty()
        && held.element().dueNanos() - System.nanoTime() <= 0) {
      ByteBuf bytes = held.remove().bytes();
      boolean last = !bytes.isReadable();
      destination.writeAndFlush(bytes).addListener(write -> onWritten(write.isSuccess(), last));
    }
    readUnlessFull();
  }

  private void onWritten(boolean success, boolean last) {
    unwrittenChunks--;
    if (last) {
      destination.close();
    } else if (success) {
      readUnlessFull();
    } else {
      reset(source);
    }
  }

  private void readUnlessFull() {
    if (unwrittenChunks < MAX_CHUNKS && source.isActive()) {
      source.read();
    }
  }

  /**
   * Closes the channel with a TCP RST, as for a killed process, so that the remote end does not see
   * an orderly shutdown.
   */
  static void reset(Channel channel) {
    if (channel.isOpen()) {
      channel.config().setOption(ChannelOption.SO_LINGER, 0);
      channel.close();
    }
  }
}
