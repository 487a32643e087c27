package io.tidemark.server.transport.http2;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.concurrent.PromiseNotifier;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Coalesces the small writes that the HTTP/2 codec makes between two flushes into a few buffers; a
 * Put response consists of six such writes. This avoids CPU cache misses: each separate write would
 * hold its own pooled buffer, buffer view and outbound queue entry, which have left the cache by
 * the time they are reused.
 *
 * <p>Write order is preserved, and the promise of each write completes with that of its buffer.
 * Holds at most one buffer, which is passed on when full. Confined to the connection's event loop.
 */
final class WriteCoalescingHandler extends ChannelOutboundHandlerAdapter {
  static final int MAX_COALESCED_WRITE_BYTES = 4 * 1024;
  static final int MAX_BUFFER_BYTES = 16 * 1024;

  /**
   * Starts small and grows, so that flushes queued for a slow client hold little more than their
   * payload.
   */
  private static final int INITIAL_BUFFER_BYTES = 256;

  private @Nullable ByteBuf coalesced;
  private final List<ChannelPromise> promises = new ArrayList<>();

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (!(message instanceof ByteBuf data) || data.readableBytes() > MAX_COALESCED_WRITE_BYTES) {
      writeCoalesced(ctx);
      var unused = ctx.write(message, promise);
      return;
    }
    try {
      bufferFor(data.readableBytes(), ctx).writeBytes(data);
      promises.add(promise);
    } catch (OutOfMemoryError noBuffer) {
      var unused = ctx.close(); // later writes would corrupt the stream after a lost one
      throw noBuffer;
    } finally {
      data.release();
    }
  }

  private ByteBuf bufferFor(int bytes, ChannelHandlerContext ctx) {
    if (coalesced != null && coalesced.readableBytes() + bytes > MAX_BUFFER_BYTES) {
      writeCoalesced(ctx);
    }
    if (coalesced == null) {
      coalesced = ctx.alloc().ioBuffer(INITIAL_BUFFER_BYTES);
    }
    return coalesced;
  }

  @Override
  public void flush(ChannelHandlerContext ctx) {
    writeCoalesced(ctx);
    ctx.flush();
  }

  @Override
  public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
    writeCoalesced(ctx);
    var unused = ctx.close(promise);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    writeCoalesced(ctx);
  }

  private void writeCoalesced(ChannelHandlerContext ctx) {
    ByteBuf buffer = coalesced;
    if (buffer == null) {
      return;
    }
    var notifier =
        new PromiseNotifier<Void, ChannelFuture>(false, promises.toArray(ChannelPromise[]::new));
    coalesced = null;
    promises.clear();
    var unused = ctx.write(buffer).addListener(notifier);
  }
}
