package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;

/** Encodes lease rows, as specified in {@code docs/internals/format.md}. */
public final class LeaseSchema {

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
    return encodeLongs(lease.ttlSeconds(), lease.grantIndex(), lease.checkpointMillis());
  }

  /** The inverse of {@link #encodeLease}. */
  public static Lease decodeLease(ByteString row) {
    ByteBuffer in = row.asReadOnlyByteBuffer();
    return new Lease(in.getLong(), in.getLong(), in.getLong());
  }

  private static ByteString encodeLongs(long... numbers) {
    ByteBuffer out = ByteBuffer.allocate(numbers.length * Long.BYTES);
    for (long number : numbers) {
      out.putLong(number);
    }
    return UnsafeByteOperations.unsafeWrap(out.array());
  }
}
