package io.tidemark.mvcc.model;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

/**
 * The row keys of {@link SystemTable#LEASE_KEY}: the lease ID (8 bytes, big-endian) followed by the
 * attached key, so that the keys of a lease are adjacent and in ascending order.
 */
public final class LeaseAttachments {
  private LeaseAttachments() {}

  /** Returns the prefix of all rows of {@code lease}. */
  public static ByteString prefix(long lease) {
    return UnsafeByteOperations.unsafeWrap(Longs.toByteArray(lease));
  }

  /** Returns the key of the row that attaches {@code key} to {@code lease}. */
  public static ByteString encode(long lease, ByteString key) {
    return prefix(lease).concat(key);
  }

  /** Returns the attached key of a row. */
  public static ByteString attachedKey(ByteString rowKey) {
    return rowKey.substring(Long.BYTES);
  }
}
