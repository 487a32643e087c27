package io.tidemark.server.transport.http2;

import io.netty.handler.codec.http2.DefaultHttp2ConnectionDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2FrameReader;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/**
 * Measures the HPACK dynamic table (RFC 7541) that a client has filled. A full one takes as much
 * heap as the rest of its connection, and most clients never fill it. Netty has no public accessor,
 * so this class uses reflection, and assumes a full table if that fails.
 */
final class HeaderTable {
  /** The objects of an entry, beyond the 32 bytes that the table's size includes. */
  private static final int ENTRY_BYTES = 72;

  /** What a client's deadlines fill a table with. They share one name; more entries may not. */
  private static final int USUAL_ENTRIES = 80;

  private static final long FULL_BYTES = heapBytes(4096, 128);

  private record Accessors(Field frameReader, Field hpackDecoder, Method length, Method size) {}

  private static final @Nullable Accessors ACCESSORS = findAccessors();

  private HeaderTable() {}

  private static @Nullable Accessors findAccessors() {
    try {
      Field reader = DefaultHttp2ConnectionDecoder.class.getDeclaredField("frameReader");
      Field hpack = DefaultHttp2HeadersDecoder.class.getDeclaredField("hpackDecoder");
      Method length = hpack.getType().getDeclaredMethod("length");
      Method size = hpack.getType().getDeclaredMethod("size");
      AccessibleObject.setAccessible(new AccessibleObject[] {reader, hpack, length, size}, true);
      return new Accessors(reader, hpack, length, size);
    } catch (ReflectiveOperationException | RuntimeException otherVersion) {
      return null;
    }
  }

  private static long heapBytes(long size, long entries) {
    return size + (entries + 2 * Math.max(0, entries - USUAL_ENTRIES)) * ENTRY_BYTES;
  }

  /** Returns the heap of a connection's table. Must be called on its event loop. */
  static long heapBytes(Http2ConnectionHandler http2) {
    if (ACCESSORS == null) {
      return FULL_BYTES;
    }
    try {
      Http2FrameReader reader = (Http2FrameReader) ACCESSORS.frameReader.get(http2.decoder());
      Object hpack = ACCESSORS.hpackDecoder.get(reader.configuration().headersConfiguration());
      long entries = (Integer) ACCESSORS.length.invoke(hpack);
      return heapBytes((Long) ACCESSORS.size.invoke(hpack), entries);
    } catch (ReflectiveOperationException | RuntimeException otherVersion) {
      return FULL_BYTES;
    }
  }
}
