package io.tidemark.server.transport;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;

/** Judges what a connection speaks from the bytes it has sent so far. Reads, never consumes. */
final class ProtocolDetector {
  enum Protocol {
    UNDECIDED,
    HTTP1,
    HTTP2,
    GRPC
  }

  private static final byte[] PREFACE_START = {'P', 'R', 'I'};
  private static final int PREFACE_BYTES = 24;
  private static final int FRAME_HEADER_BYTES = 9;
  private static final int MAX_UNDECIDED_BYTES = 64 * 1024;

  private static final int END_HEADERS = 0x4;
  private static final int PADDED = 0x8;
  private static final int PRIORITY = 0x20;
  private static final int PRIORITY_BYTES = 5;

  private ProtocolDetector() {}

  static boolean startsWithHttp2Preface(ByteBuf in) {
    if (in.readableBytes() < PREFACE_START.length) {
      return false;
    }
    for (int i = 0; i < PREFACE_START.length; i++) {
      if (in.getByte(in.readerIndex() + i) != PREFACE_START[i]) {
        return false;
      }
    }
    return true;
  }

  static Protocol detect(ByteBuf in) {
    if (in.readableBytes() < PREFACE_START.length) {
      return Protocol.UNDECIDED;
    }
    if (!startsWithHttp2Preface(in)) {
      return Protocol.HTTP1;
    }
    if (in.readableBytes() > MAX_UNDECIDED_BYTES) {
      return Protocol.GRPC;
    }
    int offset = in.readerIndex() + PREFACE_BYTES;
    while (offset + FRAME_HEADER_BYTES <= in.writerIndex()) {
      int length = in.getUnsignedMedium(offset);
      int type = in.getUnsignedByte(offset + 3);
      if (type == Http2FrameTypes.PING) {
        return Protocol.GRPC;
      }
      if (offset + FRAME_HEADER_BYTES + length > in.writerIndex()) {
        return Protocol.UNDECIDED;
      }
      if (type == Http2FrameTypes.HEADERS) {
        return detectFromHeaders(
            in, offset + FRAME_HEADER_BYTES, length, in.getUnsignedByte(offset + 4));
      }
      offset += FRAME_HEADER_BYTES + length;
    }
    return Protocol.UNDECIDED;
  }

  /** The header table is still empty at the first HEADERS frame, so a fresh decoder reads it. */
  private static Protocol detectFromHeaders(ByteBuf in, int offset, int length, int flags) {
    int start = offset;
    int end = offset + length;
    if ((flags & PADDED) != 0) {
      end -= in.getUnsignedByte(start);
      start++;
    }
    if ((flags & PRIORITY) != 0) {
      start += PRIORITY_BYTES;
    }
    if ((flags & END_HEADERS) == 0 || end < start) {
      return Protocol.GRPC;
    }
    try {
      CharSequence type =
          new DefaultHttp2HeadersDecoder(false)
              .decodeHeaders(1, in.slice(start, end - start))
              .get(HttpHeaderNames.CONTENT_TYPE);
      return type != null && type.toString().startsWith("application/grpc")
          ? Protocol.GRPC
          : Protocol.HTTP2;
    } catch (Http2Exception malformed) {
      return Protocol.GRPC;
    }
  }
}
