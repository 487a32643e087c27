package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The command with which the leader replicates its lease clock (the elapsed time against which TTLs
 * are measured) and the renewals since its previous such command.
 *
 * @param term the proposing leader's Raft term; the command has no effect in an entry of another
 *     term, because each leader has its own clock
 * @param clock lease clock time in milliseconds; no renewal is later than this
 * @param renewals in no particular order; may be empty
 */
public record LeaseRenewals(long term, long clock, List<Renewal> renewals) {
  private static final int HEADER_BYTES = 2 * Long.BYTES;
  private static final int RENEWAL_BYTES = 2 * Long.BYTES;

  public LeaseRenewals {
    renewals = List.copyOf(renewals);
  }

  /**
   * The renewal of one lease.
   *
   * @param renewedAt lease clock time of the renewal in milliseconds
   */
  public record Renewal(long id, long renewedAt) {}

  /** Encodes term and clock, followed by the ID and time of each renewal, 8 bytes each. */
  public ByteString encode() {
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + renewals.size() * RENEWAL_BYTES);
    out.putLong(term).putLong(clock);
    for (Renewal renewal : renewals) {
      out.putLong(renewal.id()).putLong(renewal.renewedAt());
    }
    return UnsafeByteOperations.unsafeWrap(out.array());
  }

  /**
   * Decodes the output of {@link #encode}.
   *
   * @throws IllegalArgumentException if the length is invalid
   */
  public static LeaseRenewals decode(ByteString bytes) {
    int bodyBytes = bytes.size() - HEADER_BYTES;
    if (bodyBytes < 0 || bodyBytes % RENEWAL_BYTES != 0) {
      throw new IllegalArgumentException(
          "lease renewals have an invalid length of " + bytes.size() + " bytes");
    }
    ByteBuffer in = bytes.asReadOnlyByteBuffer();
    long term = in.getLong();
    long clock = in.getLong();
    List<Renewal> renewals = new ArrayList<>(bodyBytes / RENEWAL_BYTES);
    while (in.hasRemaining()) {
      renewals.add(new Renewal(in.getLong(), in.getLong()));
    }
    return new LeaseRenewals(term, clock, renewals);
  }
}
