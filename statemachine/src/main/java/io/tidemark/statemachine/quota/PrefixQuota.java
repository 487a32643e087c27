package io.tidemark.statemachine.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;

/**
 * The quota of one prefix, which is a row of the QUOTA table. Immutable.
 *
 * @param maxBytes the limit on {@link QuotaUsage#bytes}, or 0 for none
 * @param maxKeys the limit on the number of keys, or 0 for none
 * @param generation the index of the entry that created the quota or last corrected its usage
 * @param countedAt the compact revision at the last count, or {@link #UNCOUNTED}
 * @param admittedAt the last revision with a put that needed no headroom
 * @param largestUpdate the size of the largest put since then
 */
public record PrefixQuota(
    ByteString prefix,
    long maxBytes,
    long maxKeys,
    QuotaUsage usage,
    long generation,
    long countedAt,
    long admittedAt,
    long largestUpdate) {
  /** Below every compact revision. */
  static final long UNCOUNTED = Long.MIN_VALUE;

  private static final int MAX_PREFIX_BYTES = 256;

  /** No sum of a limit, its headroom and a write can overflow. */
  private static final long MAX_LIMIT = 1L << 60;

  private static final int ROW_BYTES = 10 * Long.BYTES;

  /** One key can take half of the headroom, and the next one half of the rest. */
  private static final int UPDATES_IN_HEADROOM = 4;

  /**
   * Reads a row.
   *
   * @throws IllegalArgumentException if it is not one that {@link #encode} writes
   */
  public static PrefixQuota decode(ByteString prefix, ByteString row) {
    if (row.size() != ROW_BYTES) {
      throw new IllegalArgumentException("a quota has " + row.size() + " bytes");
    }
    ByteBuffer in = row.asReadOnlyByteBuffer();
    PrefixQuota quota =
        new PrefixQuota(
            ByteString.copyFrom(prefix.asReadOnlyByteBuffer()),
            in.getLong(),
            in.getLong(),
            new QuotaUsage(in.getLong(), in.getLong(), in.getLong(), in.getLong()),
            in.getLong(),
            in.getLong(),
            in.getLong(),
            in.getLong());
    if (!quota.isValid()) {
      throw new IllegalArgumentException("a quota has no valid prefix and limit");
    }
    return quota;
  }

  /** Returns the value of the row, whose key is the prefix. */
  public ByteString encode() {
    return UnsafeByteOperations.unsafeWrap(
        ByteBuffer.allocate(ROW_BYTES)
            .putLong(maxBytes)
            .putLong(maxKeys)
            .putLong(usage.keys())
            .putLong(usage.currentBytes())
            .putLong(usage.historyBytes())
            .putLong(usage.reservedBytes())
            .putLong(generation)
            .putLong(countedAt)
            .putLong(admittedAt)
            .putLong(largestUpdate)
            .array());
  }

  /** Returns how far updates may take the usage above the limit. */
  public long headroomBytes() {
    return headroomBytesWith(0);
  }

  /** Returns the headroom once it has taken an update. A tenth of a small quota may hold none. */
  long headroomBytesWith(long updateBytes) {
    return Math.max(maxBytes / 10, UPDATES_IN_HEADROOM * Math.max(largestUpdate, updateBytes));
  }

  /** Returns whether the usage includes what the prefix held when it got its quota. */
  public boolean isCounted() {
    return countedAt != UNCOUNTED;
  }

  /**
   * Returns a copy for a new cluster. Its usage is only an estimate, because etcd carries the row
   * along without updating it.
   */
  public PrefixQuota restored() {
    return new PrefixQuota(prefix, maxBytes, maxKeys, usage, 0, UNCOUNTED, 0, largestUpdate);
  }

  boolean isValid() {
    return !prefix.isEmpty()
        && prefix.size() <= MAX_PREFIX_BYTES
        && Math.min(maxBytes, maxKeys) >= 0
        && Math.max(maxBytes, maxKeys) > 0
        && Math.max(maxBytes, maxKeys) <= MAX_LIMIT
        && largestUpdate >= 0
        && largestUpdate <= Integer.MAX_VALUE;
  }

  boolean hasRoomFor(long bytes) {
    return maxBytes == 0 || usage.bytes() + bytes <= maxBytes;
  }

  PrefixQuota withLimits(long bytes, long keys) {
    return new PrefixQuota(
        prefix, bytes, keys, usage, generation, countedAt, admittedAt, largestUpdate);
  }

  /** Returns the quota after a put or a deletion in a revision. */
  PrefixQuota changedBy(QuotaUsage change, long revision) {
    boolean hadRoom = change.bytes() > 0 && hasRoomFor(change.bytes());
    return new PrefixQuota(
        prefix,
        maxBytes,
        maxKeys,
        usage.plus(change),
        generation,
        countedAt,
        hadRoom ? revision : admittedAt,
        hadRoom ? 0 : Math.max(largestUpdate, change.bytes()));
  }

  PrefixQuota correctedBy(QuotaUsage correction, long index, long compactRevision) {
    return new PrefixQuota(
        prefix,
        maxBytes,
        maxKeys,
        usage.plus(correction),
        index,
        compactRevision,
        admittedAt,
        largestUpdate);
  }
}
