package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;

/**
 * An unparsed request message.
 *
 * @param bytes the serialized message; empty if it exceeded the size limit
 * @param oversizeBytes the size of the message if it exceeded the limit, otherwise 0
 */
public record RawRequest(ByteString bytes, int oversizeBytes) {
  /** Wraps a request from an in-process caller and applies the size limit. */
  public static RawRequest of(ByteString bytes, int maxBytes) {
    return bytes.size() > maxBytes
        ? new RawRequest(ByteString.EMPTY, bytes.size())
        : new RawRequest(bytes, 0);
  }

  boolean isOversize() {
    return oversizeBytes > 0;
  }
}
