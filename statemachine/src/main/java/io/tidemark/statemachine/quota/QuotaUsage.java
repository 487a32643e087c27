package io.tidemark.statemachine.quota;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SizeListener;

/**
 * What a prefix holds, or a change of that. Sizes are logical bytes, as for the store's own quota.
 *
 * @param currentBytes the latest versions of its keys
 * @param historyBytes the earlier versions and the deletions that have not been compacted
 * @param reservedBytes what the deletion of all keys would add to the history. It is charged in
 *     advance, so that a deletion never needs room.
 */
public record QuotaUsage(long keys, long currentBytes, long historyBytes, long reservedBytes) {
  static final QuotaUsage NONE = new QuotaUsage(0, 0, 0, 0);

  /** Returns the effect of a put or a deletion; the arguments are a {@link SizeListener}'s. */
  static QuotaUsage ofChange(ByteString key, int oldValueBytes, int newValueBytes) {
    boolean existed = oldValueBytes != SizeListener.ABSENT;
    boolean exists = newValueBytes != SizeListener.ABSENT;
    long before = existed ? WriteTxn.logicalBytes(key, oldValueBytes) : 0;
    long after = exists ? WriteTxn.logicalBytes(key, newValueBytes) : 0;
    long deletion = WriteTxn.logicalBytes(key, 0);
    long keys = (exists ? 1 : 0) - (existed ? 1 : 0);
    return new QuotaUsage(keys, after - before, before + (exists ? 0 : deletion), keys * deletion);
  }

  /** Returns the size that the quota limits. */
  public long bytes() {
    return currentBytes + historyBytes + reservedBytes;
  }

  QuotaUsage plus(QuotaUsage other) {
    return new QuotaUsage(
        keys + other.keys,
        currentBytes + other.currentBytes,
        historyBytes + other.historyBytes,
        reservedBytes + other.reservedBytes);
  }
}
