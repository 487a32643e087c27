package io.tidemark.raftcore.peer;

import java.nio.ByteBuffer;

/**
 * What a member answers to a {@link PeerHashKvRequest}: one byte, and four more if it is a hash.
 */
public sealed interface PeerHashKvResponse {
  /** One method per kind. */
  interface Visitor<R> {
    R hash(Hash hash);

    R retry(Retry retry);

    R unavailable(Unavailable unavailable);
  }

  /** Calls the method for this kind. */
  <R> R accept(Visitor<R> visitor);

  /** The hash. */
  record Hash(int hash) implements PeerHashKvResponse {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.hash(this);
    }
  }

  /**
   * Ask again.
   *
   * @param hashing whether the member is hashing; if not, it hasn't applied that much yet
   */
  record Retry(boolean hashing) implements PeerHashKvResponse {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.retry(this);
    }
  }

  /** This member has another compact revision, or doesn't know this question. */
  record Unavailable() implements PeerHashKvResponse {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.unavailable(this);
    }
  }

  /** The bytes on the wire. */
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

  /** Reads an answer; what this version doesn't know is no hash. */
  static PeerHashKvResponse decode(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int kind = bytes.length == 0 ? -1 : in.get();
    if (kind == 0 && bytes.length == 1 + Integer.BYTES) {
      return new Hash(in.getInt());
    }
    return kind == 1 || kind == 2 ? new Retry(kind == 1) : new Unavailable();
  }
}
