package io.tidemark.server.transport;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.LastHttpContent;
import io.tidemark.common.net.EventLoops;
import io.tidemark.server.http.StreamingBody;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the chunks of a streaming HTTP response. Chunks written in one event loop iteration are
 * flushed together. Confined to the connection's event loop.
 *
 * <p>As in etcd, each message of a stream is one chunk of HTTP/1.1's chunked transfer encoding,
 * because some clients parse each chunk as JSON. Netty's codec makes a chunk of each write, so a
 * message that takes several writes bypasses it.
 */
final class StreamingBodySink implements StreamingBody.Sink {
  private static final ByteString CRLF = ByteString.copyFromUtf8("\r\n");

  private final ChannelHandlerContext ctx;
  private final Consumer<ChannelFuture> onEnd;

  /** Null unless the response uses chunked transfer encoding. */
  private final @Nullable ChannelHandlerContext codec;

  private boolean chunkOpen;
  private boolean flushScheduled;
  private boolean ended;

  StreamingBodySink(ChannelHandlerContext ctx, boolean chunked, Consumer<ChannelFuture> onEnd) {
    this.ctx = ctx;
    this.onEnd = onEnd;
    this.codec = chunked ? ctx.pipeline().context(HttpServerCodec.class) : null;
  }

  @Override
  public boolean beginMessage(long bytes) {
    if (codec != null) {
      chunkOpen = true;
      var unused = codec.write(wrap(ByteString.copyFromUtf8(Long.toHexString(bytes)).concat(CRLF)));
    }
    return chunkOpen;
  }

  @Override
  public void abort() {
    EventLoops.closeNow(ctx.channel()); // over HTTP/2, this is the channel of one stream
  }

  @Override
  public void write(ByteString chunk, boolean last, Runnable onWritten) {
    if (ended) {
      throw new IllegalStateException("write after the end of the body");
    }
    ChannelFuture written =
        chunkOpen && codec != null
            ? codec.write(wrap(last ? chunk.concat(CRLF) : chunk))
            : ctx.write(new DefaultHttpContent(wrap(chunk)));
    chunkOpen &= !last;
    written.addListener(done -> onWritten.run());
    if (!flushScheduled) {
      flushScheduled = true;
      ctx.executor()
          .execute(() -> {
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
