package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;

/**
 * A request message as it was received.
 *
 * @param bytes the serialized message; empty if it exceeded the size limit
 * @param oversizeBytes the size of the message if it exceeded the limit, otherwise 0
 * @param compressed whether the bytes are still compressed with gzip
 */
public record RawRequest(ByteString bytes, int oversizeBytes, boolean compressed) {
  /** Wraps an uncompressed request and applies the size limit. */
  public static RawRequest of(ByteString bytes, int maxBytes) {
    return bytes.size() > maxBytes
        ? new RawRequest(ByteString.EMPTY, bytes.size(), false)
        : new RawRequest(bytes, 0, false);
  }

  /** Returns the uncompressed size, which for gzip is declared in the trailer (RFC 1952, ISIZE). */
  int size() {
    int length = bytes.size();
    if (!compressed || length < Integer.BYTES) {
      return Math.max(length, oversizeBytes);
    }
    int declared =
        Integer.reverseBytes(
            bytes.substring(length - Integer.BYTES).asReadOnlyByteBuffer().getInt());
    return declared < 0 ? Integer.MAX_VALUE : declared;
  }
}
