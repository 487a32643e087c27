package io.tidemark.server.transport.http2;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Stream;
import io.tidemark.common.net.EventLoops;
import java.nio.channels.ClosedChannelException;

/**
 * Closes the socket where grpc-netty would reset the open calls of a connection that it gives up,
 * such as after an unanswered ping or too many pings.
 *
 * <p>It resets them with CANCEL, after a GOAWAY. etcd's Go client repeats a call that the server
 * has cancelled, even a write that has been applied. If the socket closes, as it does with grpc-go,
 * the client reports an unknown outcome. grpc-netty has no hook for these resets, so this handler
 * recognizes the frame, which Netty writes as one buffer.
 *
 * <p>Confined to the connection's event loop.
 */
final class ForcefulCloseHandler extends ChannelOutboundHandlerAdapter {
  private static final int RST_STREAM_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH + Integer.BYTES;

  // RFC 9113, section 4.1.
  private static final int TYPE_OFFSET = 3;
  private static final int STREAM_ID_OFFSET = 5;

  private final Http2Connection connection;

  ForcefulCloseHandler(Http2Connection connection) {
    this.connection = connection;
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (connection.goAwaySent() && message instanceof ByteBuf frame && cancelsStream(frame)) {
      frame.release();
      EventLoops.closeNow(ctx.channel());
      promise.tryFailure(new ClosedChannelException());
    } else {
      var unused = ctx.write(message, promise);
    }
  }

  private boolean cancelsStream(ByteBuf frame) {
    int start = frame.readerIndex();
    if (frame.readableBytes() != RST_STREAM_BYTES
        || frame.getByte(start + TYPE_OFFSET) != Http2FrameTypes.RST_STREAM
        || frame.getInt(start + Http2CodecUtil.FRAME_HEADER_LENGTH) != Http2Error.CANCEL.code()) {
      return false;
    }
    // The payload of a DATA frame can have the same bytes.
    Http2Stream stream = connection.stream(frame.getInt(start + STREAM_ID_OFFSET));
    return stream != null && stream.isResetSent();
  }
}
