package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;

/**
 * The rows of leases, as {@code docs/format.md} describes them.
 *
 * <p>{@code LEASE}: id to TTL and renewal. {@code META}: the newest logged clock.
 */
public final class LeaseSchema {
  static final ByteString CLOCK_KEY = ByteString.copyFromUtf8("lease_clock");

  /** Is there in a store made of a backup, whose keys may name leases that the backup lacked. */
  public static final ByteString RESTORED_KEY = ByteString.copyFromUtf8("restored");

  private LeaseSchema() {}

  /** The key of a lease's row. */
  public static ByteString encodeId(long id) {
    return encodeLongs(id);
  }

  static long decodeId(ByteString key) {
    return key.asReadOnlyByteBuffer().getLong();
  }

  /** A lease's row. */
  public static ByteString encodeLease(Lease lease) {
    return encodeLongs(lease.ttlSeconds(), lease.renewedAt());
  }

  static Lease decodeLease(ByteString row) {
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
