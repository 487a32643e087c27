package io.tidemark.server.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Stream;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MessagePartWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Writes DATA frames of one stream, beside the frames that grpc-netty writes. */
record Http2PartWriter(ChannelHandlerContext ctx, Http2ConnectionHandler http2, int streamId)
    implements MessagePartWriter {
  /** Larger writes take several buffers, which the allocator can pool. */
  private static final int MAX_BUFFER_BYTES = 256 * 1024;

  /** gRPC over HTTP/2, "Length-Prefixed-Message": the compression flag, and the length. */
  @Override
  public ByteString prefix(int size) {
    return UnsafeByteOperations.unsafeWrap(lengthPrefix(size));
  }

  private static byte[] lengthPrefix(int size) {
    return ByteBuffer.allocate(GrpcFlowControl.PREFIX_BYTES).putInt(1, size).array();
  }

  @Override
  public void write(ByteString part, Runnable onWritten) {
    writeLater(
        List.of(ctx.alloc().ioBuffer(part.size()).writeBytes(StreamingBodySink.wrap(part))),
        onWritten);
  }

  @Override
  public void writeMessages(List<CompositeMessage> messages, Runnable onWritten) {
    BufferOutput out = new BufferOutput();
    messages.forEach(message -> out.unallocated += GrpcFlowControl.PREFIX_BYTES + message.size());
    try {
      for (CompositeMessage message : messages) {
        out.write(lengthPrefix(message.size()));
        message.writeTo(out);
      }
    } catch (IOException | OutOfMemoryError noBuffer) {
      out.buffers.forEach(ByteBuf::release);
      throw new IllegalStateException("failed to allocate a network buffer", noBuffer);
    }
    writeData(out.buffers, onWritten);
  }

  @Override
  public void flush() {
    ctx.channel().flush();
  }

  private void writeLater(List<ByteBuf> data, Runnable onWritten) {
    ctx.executor()
        .execute(
            () -> {
              writeData(data, onWritten);
              flush();
            });
  }

  private void writeData(List<ByteBuf> data, Runnable onWritten) {
    Http2Stream stream = http2.connection().stream(streamId);
    if (stream == null || stream.isResetSent() || stream.isTrailersSent()) {
      data.forEach(ByteBuf::release);
    } else if (!stream.isHeadersSent()) {
      writeLater(data, onWritten); // grpc-netty has queued the headers for a later task
    } else {
      ChannelFuture last = ctx.newSucceededFuture();
      for (ByteBuf buffer : data) {
        last = http2.encoder().writeData(ctx, streamId, buffer, 0, false, ctx.newPromise());
      }
      last.addListener(
          written -> {
            if (written.isSuccess()) {
              onWritten.run();
            }
          });
    }
  }

  /** Fills network buffers whose total size is known beforehand. */
  private final class BufferOutput extends OutputStream {
    final List<ByteBuf> buffers = new ArrayList<>(1);
    long unallocated;
    private ByteBuf current = Unpooled.EMPTY_BUFFER;

    @Override
    public void write(int value) {
      writable().writeByte(value);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
      for (int done = 0; done < length; ) {
        int size = Math.min(length - done, writable().writableBytes());
        current.writeBytes(bytes, offset + done, size);
        done += size;
      }
    }

    private ByteBuf writable() {
      if (!current.isWritable()) {
        int size = (int) Math.min(unallocated, MAX_BUFFER_BYTES);
        current = ctx.alloc().ioBuffer(size, size);
        buffers.add(current);
        unallocated -= size;
      }
      return current;
    }
  }
}
