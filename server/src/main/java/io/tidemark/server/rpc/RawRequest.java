package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;

/**
 * A request message as it came.
 *
 * @param bytes the serialized message; empty when it was too large
 * @param oversizeBytes its size when it was over the limit, else 0
 */
public record RawRequest(ByteString bytes, int oversizeBytes) {
  /** A request that did not come over the wire. */
  public static RawRequest of(ByteString bytes, int maxBytes) {
    return bytes.size() > maxBytes
        ? new RawRequest(ByteString.EMPTY, bytes.size())
        : new RawRequest(bytes, 0);
  }

  boolean isOversize() {
    return oversizeBytes > 0;
  }
}
