package io.tidemark.server.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Copies the small pieces that HTTP/2 writes between two flushes into few buffers. The answer to a
 * put is six of them; each that waits for the socket holds a buffer of the pool, a slice and a
 * place in the queue, all of which have left the processor's cache when they are used again.
 *
 * <p>Order is kept, and a piece's promise ends with that of its buffer. Bound: one buffer; policy:
 * passed on when full. Thread: the connection's event loop.
 */
final class WriteCoalescingHandler extends ChannelOutboundHandlerAdapter {
  static final int PIECE_BYTES_MAX = 4 * 1024;
  static final int BUFFER_BYTES_MAX = 16 * 1024;

  /** It grows from here: flushes that wait for a client hold little more than their bytes. */
  private static final int FIRST_BYTES = 256;

  private @Nullable ByteBuf gathered;
  private final List<ChannelPromise> promises = new ArrayList<>();

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (!(message instanceof ByteBuf piece) || piece.readableBytes() > PIECE_BYTES_MAX) {
      passOn(ctx);
      var unused = ctx.write(message, promise);
      return;
    }
    try {
      roomFor(piece.readableBytes(), ctx).writeBytes(piece);
      promises.add(promise);
    } catch (OutOfMemoryError noBuffer) {
      var unused = ctx.close(); // nothing may follow a gap
      throw noBuffer;
    } finally {
      piece.release();
    }
  }

  private ByteBuf roomFor(int bytes, ChannelHandlerContext ctx) {
    if (gathered != null && gathered.readableBytes() + bytes > BUFFER_BYTES_MAX) {
      passOn(ctx);
    }
    if (gathered == null) {
      gathered = ctx.alloc().ioBuffer(FIRST_BYTES);
    }
    return gathered;
  }

  @Override
  public void flush(ChannelHandlerContext ctx) {
    passOn(ctx);
    ctx.flush();
  }

  @Override
  public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
    passOn(ctx);
    var unused = ctx.close(promise);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    passOn(ctx);
  }

  private void passOn(ChannelHandlerContext ctx) {
    ByteBuf buffer = gathered;
    if (buffer == null) {
      return;
    }
    List<ChannelPromise> waiting = List.copyOf(promises);
    gathered = null;
    promises.clear();
    var unused =
        ctx.write(buffer)
            .addListener(
                written -> {
                  for (ChannelPromise promise : waiting) {
                    if (written.isSuccess()) {
                      promise.trySuccess();
                    } else {
                      promise.tryFailure(written.cause());
                    }
                  }
                });
  }
}
