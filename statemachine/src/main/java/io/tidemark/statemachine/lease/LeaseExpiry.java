package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;

/**
 * The leader's decision that a lease has expired.
 *
 * @param term the leader's term; the command has no effect in an entry of another term, because
 *     another leader may have renewed the lease
 * @param grantIndex see {@link Lease#grantIndex}
 */
public record LeaseExpiry(long term, long id, long grantIndex) {
  private static final int BYTES = 3 * Long.BYTES;

  /** Encodes the fields in their order, 8 bytes each. */
  public ByteString encode() {
    return UnsafeByteOperations.unsafeWrap(
        ByteBuffer.allocate(BYTES).putLong(term).putLong(id).putLong(grantIndex).array());
  }

  /**
   * Decodes the output of {@link #encode}.
   *
   * @throws IllegalArgumentException if the length is invalid
   */
  public static LeaseExpiry decode(ByteString bytes) {
    if (bytes.size() != BYTES) {
      throw new IllegalArgumentException(
          "lease expiry has an invalid length of " + bytes.size() + " bytes");
    }
    ByteBuffer in = bytes.asReadOnlyByteBuffer();
    return new LeaseExpiry(in.getLong(), in.getLong(), in.getLong());
  }
}
