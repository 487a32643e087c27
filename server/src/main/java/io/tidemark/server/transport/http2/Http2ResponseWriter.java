package io.tidemark.server.transport.http2;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.tidemark.server.flow.ResponseWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Writes the DATA frames of one gRPC call, beside the frames that grpc-netty writes. */
final class Http2ResponseWriter implements ResponseWriter {
  private static final ToLongFunction<List<ByteString>> SIZER = Http2ResponseWriter::size;

  /** gRPC over HTTP/2, "Length-Prefixed-Message": the compression flag, and the length. */
  private static final int PREFIX_BYTES = 5;

  private static final int NO_PREFIX = -1;

  private record Item(int prefixedSize, List<ByteString> bytes) {}

  private final ChannelHandlerContext ctx;
  private final Http2ConnectionHandler http2;
  private final int streamId;
  private final Http2WriteScheduler scheduler;
  private @Nullable List<Item> items;

  /** The size of the buffer that is being filled, or that the socket has yet to take. */
  private int bufferBytes;

  Http2ResponseWriter(
      ChannelHandlerContext ctx,
      Http2ConnectionHandler http2,
      int streamId,
      Http2WriteScheduler scheduler) {
    this.ctx = ctx;
    this.http2 = http2;
    this.streamId = streamId;
    this.scheduler = scheduler;
  }

  private static int size(List<ByteString> bytes) {
    int size = 0;
    for (int i = 0; i < bytes.size(); i++) {
      size += bytes.get(i).size();
    }
    return size;
  }

  /** Without a window, a tiny buffer waits for it, and its completion signals the next room. */
  @Override
  public int room(Runnable onRoom) {
    Http2Stream stream = http2.connection().stream(streamId);
    int window = window(stream) - PREFIX_BYTES;
    return stream == null || window <= BLOCKED_BYTES
        ? BLOCKED_BYTES
        : Math.min(window, scheduler.room(ctx, stream, onRoom));
  }

  private int window(@Nullable Http2Stream stream) {
    return stream == null ? 0 : http2.encoder().flowController().windowSize(stream);
  }

  @Override
  public ToLongFunction<List<ByteString>> sizer() {
    return SIZER;
  }

  @Override
  public void addMessage(List<ByteString> bytes) {
    int size = size(bytes);
    add(new Item(size, bytes), PREFIX_BYTES + size);
  }

  @Override
  public void startMessage(long size) {
    add(new Item(Math.toIntExact(size), List.of()), PREFIX_BYTES);
  }

  @Override
  public void addPart(List<ByteString> bytes, boolean last) {
    add(new Item(NO_PREFIX, bytes), size(bytes));
  }

  private void add(Item item, int size) {
    if (items == null) {
      items = new ArrayList<>();
    }
    items.add(item);
    bufferBytes += size;
  }

  @Override
  public void send(Runnable onWritten) {
    List<Item> added = items == null ? List.of() : items;
    items = null;
    ByteBuf data = ctx.alloc().ioBuffer(bufferBytes).writerIndex(bufferBytes);
    ByteBuffer target = data.nioBuffer();
    for (Item item : added) {
      if (item.prefixedSize != NO_PREFIX) {
        target.put((byte) 0).putInt(item.prefixedSize);
      }
      for (int i = 0; i < item.bytes.size(); i++) {
        item.bytes.get(i).copyTo(target);
      }
    }
    boolean fits = bufferBytes <= window(http2.connection().stream(streamId));
    write(data, scheduler.add(ctx, bufferBytes, fits), onWritten);
  }

  private void write(ByteBuf data, Runnable onCompleted, Runnable onWritten) {
    Http2Stream stream = http2.connection().stream(streamId);
    if (stream == null || stream.isResetSent() || stream.isTrailersSent()) {
      data.release();
      bufferBytes = 0;
      onCompleted.run();
    } else if (!stream.isHeadersSent()) { // grpc-netty has queued the headers for a later task
      ctx.executor()
          .execute(() -> {
            write(data, onCompleted, onWritten);
            flush();
          });
    } else {
      http2
          .encoder()
          .writeData(ctx, streamId, data, 0, false, ctx.newPromise())
          .addListener(written -> {
            bufferBytes = 0;
            onCompleted.run();
            if (written.isSuccess()) {
              onWritten.run();
            }
          });
    }
  }

  @Override
  public void flush() {
    if (bufferBytes > 0) {
      scheduler.flush(ctx);
    }
  }

  /**
   * Resets the stream with REFUSED_STREAM (RFC 9113, section 8.7). grpc-go discards a status that
   * follows an incomplete message, but repeats a refused call, as the clients of etcd do.
   */
  @Override
  public void refuse() {
    if (http2.connection().stream(streamId) == null) {
      return;
    }
    try {
      // grpc-netty ends a call only for a reset that it has sent or received itself.
      http2.decoder().frameListener().onRstStreamRead(ctx, streamId, Http2Error.CANCEL.code());
    } catch (Http2Exception e) {
      http2.onError(ctx, false, e);
    }
    var unused =
        http2.resetStream(ctx, streamId, Http2Error.REFUSED_STREAM.code(), ctx.newPromise());
    scheduler.flush(ctx);
  }
}
