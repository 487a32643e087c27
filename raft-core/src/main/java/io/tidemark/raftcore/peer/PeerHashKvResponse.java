package io.tidemark.raftcore.peer;

import java.nio.ByteBuffer;

/**
 * Response to a {@link PeerHashKvRequest}. Encoded as a type byte, followed by four bytes if it is
 * a hash.
 */
public sealed interface PeerHashKvResponse {
  /** Visits each response type. */
  interface Visitor<R> {
    R hash(Hash hash);

    R retry(Retry retry);

    R unavailable(Unavailable unavailable);
  }

  <R> R accept(Visitor<R> visitor);

  /** The requested hash. */
  record Hash(int hash) implements PeerHashKvResponse {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.hash(this);
    }
  }

  /**
   * The hash is not ready; the caller should retry.
   *
   * @param hashing true if the member is hashing, false if it has not yet applied the requested
   *     revision or compaction
   */
  record Retry(boolean hashing) implements PeerHashKvResponse {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.retry(this);
    }
  }

  /** The member has a later compact revision or does not support the request. */
  record Unavailable() implements PeerHashKvResponse {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.unavailable(this);
    }
  }

  /** Returns the wire encoding. */
  default byte[] encode() {
    return accept(
        new Visitor<>() {
          @Override
          public byte[] hash(Hash hash) {
            return ByteBuffer.allocate(1 + Integer.BYTES).put((byte) 0).putInt(hash.hash()).array();
          }

          @Override
          public byte[] retry(Retry retry) {
            return new byte[] {(byte) (retry.hashing() ? 1 : 2)};
          }

          @Override
          public byte[] unavailable(Unavailable unavailable) {
            return new byte[] {3};
          }
        });
  }

  /** Decodes a response. An unknown encoding is treated as {@link Unavailable}. */
  static PeerHashKvResponse decode(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int kind = bytes.length == 0 ? -1 : in.get();
    if (kind == 0 && bytes.length == 1 + Integer.BYTES) {
      return new Hash(in.getInt());
    }
    return kind == 1 || kind == 2 ? new Retry(kind == 1) : new Unavailable();
  }
}
