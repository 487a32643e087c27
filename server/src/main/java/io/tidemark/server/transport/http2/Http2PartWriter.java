package io.tidemark.server.transport.http2;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Stream;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MessagePartWriter;
import java.nio.ByteBuffer;
import java.util.List;

/** Writes DATA frames of one stream, beside the frames that grpc-netty writes. */
record Http2PartWriter(ChannelHandlerContext ctx, Http2ConnectionHandler http2, int streamId)
    implements MessagePartWriter {
  private static final int PREFIX_BYTES = 5;

  @Override
  public ByteString prefix(int size) {
    return ByteString.copyFrom(putPrefix(ByteBuffer.allocate(PREFIX_BYTES), size).flip());
  }

  /** gRPC over HTTP/2, "Length-Prefixed-Message": the compression flag, and the length. */
  private static ByteBuffer putPrefix(ByteBuffer target, int size) {
    return target.put((byte) 0).putInt(size);
  }

  @Override
  public void write(ByteString part, Runnable onWritten) {
    ByteBuf data = ctx.alloc().ioBuffer(part.size());
    part.asReadOnlyByteBufferList().forEach(data::writeBytes);
    writeLater(data, onWritten);
  }

  @Override
  public void writeMessages(List<CompositeMessage> messages, Runnable onWritten) {
    int size = 0;
    for (CompositeMessage message : messages) {
      size = Math.addExact(size, PREFIX_BYTES + message.size());
    }
    ByteBuf data = ctx.alloc().ioBuffer(size).writerIndex(size);
    ByteBuffer target = data.nioBuffer();
    for (CompositeMessage message : messages) {
      message.copyTo(putPrefix(target, message.size()));
    }
    writeData(data, onWritten);
  }

  @Override
  public void flush() {
    ctx.channel().flush();
  }

  private void writeLater(ByteBuf data, Runnable onWritten) {
    ctx.executor()
        .execute(
            () -> {
              writeData(data, onWritten);
              flush();
            });
  }

  private void writeData(ByteBuf data, Runnable onWritten) {
    Http2Stream stream = http2.connection().stream(streamId);
    if (stream == null || stream.isResetSent() || stream.isTrailersSent()) {
      data.release();
    } else if (!stream.isHeadersSent()) {
      writeLater(data, onWritten); // grpc-netty has queued the headers for a later task
    } else {
      http2
          .encoder()
          .writeData(ctx, streamId, data, 0, false, ctx.newPromise())
          .addListener(
              written -> {
                if (written.isSuccess()) {
                  onWritten.run();
                }
              });
    }
  }
}
