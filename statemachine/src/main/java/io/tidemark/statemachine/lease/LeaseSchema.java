package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;

/**
 * Encodes lease rows, as specified in {@code docs/internals/format.md}.
 *
 * <p>The {@code LEASE} table maps a lease ID to its TTL and last renewal time. The {@code META}
 * table holds the lease clock: the leader's elapsed milliseconds, as last recorded in the Raft log.
 */
public final class LeaseSchema {
  static final ByteString CLOCK_KEY = ByteString.copyFromUtf8("lease_clock");

  /**
   * A META key that marks a store restored from a backup. Keys in such a store may refer to leases
   * that the backup did not contain.
   */
  public static final ByteString RESTORED_KEY = ByteString.copyFromUtf8("restored");

  private LeaseSchema() {}

  /** Returns the key of a lease's row. */
  public static ByteString encodeId(long id) {
    return encodeLongs(id);
  }

  /** The inverse of {@link #encodeId}. */
  public static long decodeId(ByteString key) {
    return key.asReadOnlyByteBuffer().getLong();
  }

  /** Returns the value of a lease's row. */
  public static ByteString encodeLease(Lease lease) {
    return encodeLongs(lease.ttlSeconds(), lease.renewedAt());
  }

  /** The inverse of {@link #encodeLease}. */
  public static Lease decodeLease(ByteString row) {
    ByteBuffer in = row.asReadOnlyByteBuffer();
    return new Lease(in.getLong(), in.getLong());
  }

  static ByteString encodeClock(long clock) {
    return encodeLongs(clock);
  }

  static long decodeClock(ByteString row) {
    return row.asReadOnlyByteBuffer().getLong();
  }

  private static ByteString encodeLongs(long... numbers) {
    ByteBuffer out = ByteBuffer.allocate(numbers.length * Long.BYTES);
    for (long number : numbers) {
      out.putLong(number);
    }
    return UnsafeByteOperations.unsafeWrap(out.array());
  }
}
