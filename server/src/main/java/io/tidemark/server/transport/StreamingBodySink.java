package io.tidemark.server.transport;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import io.tidemark.server.http.StreamingBody;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Writes the chunks of a streaming HTTP response. Chunks written in one event loop iteration are
 * flushed together. Confined to the connection's event loop.
 */
final class StreamingBodySink implements StreamingBody.Sink {
  private final ChannelHandlerContext ctx;
  private final Consumer<ChannelFuture> onEnd;
  private boolean flushScheduled;
  private boolean ended;

  StreamingBodySink(ChannelHandlerContext ctx, Consumer<ChannelFuture> onEnd) {
    this.ctx = ctx;
    this.onEnd = onEnd;
  }

  @Override
  public void write(ByteString chunk, Runnable onWritten) {
    if (ended) {
      throw new IllegalStateException("write after the end of the body");
    }
    ctx.write(new DefaultHttpContent(wrap(chunk))).addListener(done -> onWritten.run());
    if (!flushScheduled) {
      flushScheduled = true;
      ctx.executor()
          .execute(
              () -> {
                flushScheduled = false;
                ctx.flush();
              });
    }
  }

  @Override
  public void end() {
    if (!ended) {
      ended = true;
      onEnd.accept(ctx.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT));
    }
  }

  /** Wraps the bytes without copying them. */
  static ByteBuf wrap(ByteString bytes) {
    return Unpooled.wrappedBuffer(bytes.asReadOnlyByteBufferList().toArray(new ByteBuffer[0]));
  }
}
