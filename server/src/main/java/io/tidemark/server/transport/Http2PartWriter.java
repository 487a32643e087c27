package io.tidemark.server.transport;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Stream;
import io.tidemark.server.rpc.MessagePartWriter;
import io.tidemark.server.transport.limits.SendProgressTracker;
import java.nio.ByteBuffer;

/** Writes the parts of a message as DATA frames, beside the frames that grpc-netty writes. */
record Http2PartWriter(ChannelHandlerContext ctx, Http2ConnectionHandler http2)
    implements MessagePartWriter {

  /** gRPC over HTTP/2, "Length-Prefixed-Message": the compression flag, and the length. */
  @Override
  public ByteString prefix(int size) {
    return ByteString.copyFrom(ByteBuffer.allocate(5).put((byte) 0).putInt(size).array());
  }

  @Override
  public void write(Metadata headers, ByteString part, Runnable onWritten) {
    int streamId = SendProgressTracker.streamId(headers);
    ByteBuf data = ctx.alloc().ioBuffer(part.size()).writeBytes(StreamingBodySink.wrap(part));
    ctx.executor().execute(() -> write(streamId, data, onWritten));
  }

  private void write(int streamId, ByteBuf data, Runnable onWritten) {
    Http2Stream stream = http2.connection().stream(streamId);
    if (stream == null || stream.isResetSent() || stream.isTrailersSent()) {
      data.release();
    } else if (!stream.isHeadersSent()) {
      // grpc-netty has queued the headers for a later task.
      ctx.executor().execute(() -> write(streamId, data, onWritten));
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
      ctx.channel().flush();
    }
  }
}
