package io.tidemark.statemachine.stamp;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The time and the origin of consecutive revisions of one entry: a row of the REVISION table.
 *
 * @param first the first of the revisions
 * @param last the last of the revisions, inclusive
 * @param timeMillis milliseconds since the epoch; see {@link LogDigest#timeAfter}
 * @param user the authenticated user, or empty if there was none
 * @param leaseExpiry whether the revisions deleted the keys of expired leases
 */
public record RevisionStamp(
    long first, long last, long timeMillis, String user, boolean leaseExpiry) {
  private static final int HEADER_BYTES = Integer.BYTES + Long.BYTES + 1;

  public RevisionStamp {
    if (first <= 0 || last < first || timeMillis <= 0) {
      throw new IllegalArgumentException(
          "invalid stamp: revisions " + first + " to " + last + " at time " + timeMillis);
    }
  }

  /**
   * Decodes a row.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static RevisionStamp decode(ByteString key, ByteString value) {
    if (key.size() != Long.BYTES || value.size() < HEADER_BYTES) {
      throw new IllegalArgumentException("invalid size of a row of the REVISION table");
    }
    long last = key.asReadOnlyByteBuffer().getLong();
    ByteBuffer in = value.asReadOnlyByteBuffer();
    long first = last - in.getInt() + 1;
    return new RevisionStamp(
        first, last, in.getLong(), value.substring(HEADER_BYTES).toStringUtf8(), in.get() == 1);
  }

  /** Returns the row's key. */
  public ByteString key() {
    return key(last);
  }

  static ByteString key(long revision) {
    return UnsafeByteOperations.unsafeWrap(
        ByteBuffer.allocate(Long.BYTES).putLong(revision).array());
  }

  /** Returns the row's value. */
  public ByteString value() {
    byte[] name = user.getBytes(StandardCharsets.UTF_8);
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + name.length);
    out.putInt(Math.toIntExact(last - first + 1)).putLong(timeMillis);
    out.put((byte) (leaseExpiry ? 1 : 0)).put(name);
    return UnsafeByteOperations.unsafeWrap(out.array());
  }
}
