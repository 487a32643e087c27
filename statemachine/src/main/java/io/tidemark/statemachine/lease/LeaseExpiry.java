package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;

/**
 * The leader's proposal to expire a lease. The expiry is checked again at apply time, so a renewal
 * that precedes it in the log wins.
 *
 * @param term the proposing leader's Raft term; the command has no effect in an entry of another
 *     term, because each leader has its own clock
 * @param clock lease clock time in milliseconds at which the leader detected the expiry
 * @param id the lease ID
 * @param renewedAt the time of the last renewal that the leader had seen
 */
public record LeaseExpiry(long term, long clock, long id, long renewedAt) {
  private static final int BYTES = 4 * Long.BYTES;

  /** Encodes term, clock, ID and renewal time, 8 bytes each. */
  public ByteString encode() {
    return UnsafeByteOperations.unsafeWrap(
        ByteBuffer.allocate(BYTES)
            .putLong(term)
            .putLong(clock)
            .putLong(id)
            .putLong(renewedAt)
            .array());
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
    return new LeaseExpiry(in.getLong(), in.getLong(), in.getLong(), in.getLong());
  }

  /**
   * Returns whether the lease has not been renewed since {@code renewedAt} and is expired at {@code
   * clock}.
   */
  public boolean isValidFor(Lease lease) {
    return lease.hasLoggedRenewal()
        && lease.renewedAt() == renewedAt
        && lease.remainingMillis(clock) <= 0;
  }
}
