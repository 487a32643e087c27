package io.tidemark.server.flow;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.util.ReferenceCountUtil;
import io.tidemark.common.net.EventLoops;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes on only whole TLS records, or whole HTTP/2 frames and header blocks, and keeps the rest on
 * the heap, where it is charged. Netty's decoders would keep it in network buffers without a limit,
 * and one byte can pin a whole buffer. Validation remains theirs.
 *
 * <p>Confined to the connection's event loop.
 */
public final class IncompleteFrameBuffer extends ChannelInboundHandlerAdapter {
  private static final int TLS_HEADER_BYTES = 5;
  private static final int HTTP2_HEADER_BYTES = 9;
  private static final int HTTP2_PREFACE_BYTES = 24;

  /** More than any record, frame or header block that the decoders accept. */
  private static final int MAX_BYTES = 128 * 1024;

  private final boolean tls;
  private final LongConsumer onResize;

  private @Nullable ByteBuf incomplete;

  /** The first five bytes of the current header, which have the type and the length. */
  private long header;

  private int headerBytes;
  private int payloadBytes;
  private boolean inHeaderBlock;

  /** Whether the current payload goes to the decoder as it arrives, so that it can be rejected. */
  private boolean passThrough;

  private IncompleteFrameBuffer(boolean tls, LongConsumer onResize) {
    this.tls = tls;
    this.onResize = onResize;
    this.passThrough = !tls;
    this.payloadBytes = tls ? 0 : HTTP2_PREFACE_BYTES;
  }

  /**
   * Creates a buffer for a port with TLS. It removes itself at anything that is not a record.
   *
   * @param onResize takes each change of the heap that the buffer holds, in bytes
   */
  public static IncompleteFrameBuffer forTls(LongConsumer onResize) {
    return new IncompleteFrameBuffer(true, onResize);
  }

  public static IncompleteFrameBuffer forHttp2(LongConsumer onResize) {
    return new IncompleteFrameBuffer(false, onResize);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf in = (ByteBuf) message;
    int heldBefore = heldBytes();
    // Pass a split unit on in one buffer, or the decoder would append the whole read to its start.
    ByteBuf earlier = null;
    int complete = scan(in, /* firstOnly= */ incomplete != null);
    if (incomplete != null && complete > 0) {
      earlier = incomplete.capacity(incomplete.writerIndex() + complete).writeBytes(in, complete);
      incomplete = null;
      complete = scan(in, /* firstOnly= */ false);
    }
    int rest = in.readableBytes() - complete;
    if (rest > 0) {
      incomplete = incomplete != null ? incomplete : Unpooled.buffer(rest);
      incomplete.writeBytes(in, in.writerIndex() - rest, rest);
    }
    if (heldBytes() != heldBefore) {
      onResize.accept(heldBytes() - heldBefore);
    }
    if (earlier != null) {
      ctx.fireChannelRead(earlier);
    }
    if (complete > 0) {
      ctx.fireChannelRead(in.writerIndex(in.writerIndex() - rest));
    } else {
      in.release();
    }
    if (heldBytes() > MAX_BYTES) {
      EventLoops.closeNow(ctx.channel());
    } else if (tls && passThrough && !ctx.isRemoved()) {
      ctx.pipeline().remove(this);
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    ReferenceCountUtil.release(incomplete);
    incomplete = null;
  }

  private int heldBytes() {
    return incomplete == null ? 0 : incomplete.capacity();
  }

  /** Returns how many of the bytes may be passed on, or only those of the first unit. */
  private int scan(ByteBuf in, boolean firstOnly) {
    int complete = 0;
    for (int offset = 0; offset < in.readableBytes() && !(firstOnly && complete > 0); ) {
      if (payloadBytes > 0) {
        int skipped = Math.min(payloadBytes, in.readableBytes() - offset);
        offset += skipped;
        payloadBytes -= skipped;
      } else {
        onHeaderByte(in.getUnsignedByte(in.readerIndex() + offset++));
      }
      if (passThrough || (payloadBytes == 0 && headerBytes == 0 && !inHeaderBlock)) {
        complete = offset;
      }
    }
    return complete;
  }

  private void onHeaderByte(int value) {
    passThrough = false;
    if (headerBytes < TLS_HEADER_BYTES) {
      header = (headerBytes == 0 ? 0 : header << 8) | value;
    }
    if (++headerBytes < (tls ? TLS_HEADER_BYTES : HTTP2_HEADER_BYTES)) {
      return;
    }
    headerBytes = 0;
    if (tls) { // RFC 8446, section 5.1: the type, the version and the length
      long type = header >> 32;
      passThrough = type < 20 || type > 24;
      payloadBytes = passThrough ? Integer.MAX_VALUE : (int) (header & 0xffff);
    } else { // RFC 9113, section 4.1: the length, the type and the flags
      int type = (int) (header >> 8 & 0xff);
      payloadBytes = (int) (header >> 16);
      passThrough = payloadBytes > Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;
      inHeaderBlock =
          (header & Http2Flags.END_HEADERS) == 0
              && (type == Http2FrameTypes.HEADERS
                  || type == Http2FrameTypes.PUSH_PROMISE
                  || type == Http2FrameTypes.CONTINUATION);
    }
  }
}
