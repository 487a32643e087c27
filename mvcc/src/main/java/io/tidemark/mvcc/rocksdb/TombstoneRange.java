package io.tidemark.mvcc.rocksdb;

import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/** An open interval of user keys in which no key exists. Immutable. */
final class TombstoneRange {
  /** The exclusive lower bound: an existing key, or empty at the start of the keyspace. */
  final byte[] after;

  /** The exclusive upper bound, or null at the end of the keyspace. */
  final byte @Nullable [] before;

  TombstoneRange(byte[] after, byte @Nullable [] before) {
    this.after = after;
    this.before = before;
  }

  /** Returns the range that contains {@code key}, given disjoint ranges by their lower bounds. */
  static @Nullable TombstoneRange containing(
      NavigableMap<byte[], TombstoneRange> ranges, byte[] key) {
    Map.Entry<byte[], TombstoneRange> lower = ranges.lowerEntry(key);
    return lower != null && isBelow(key, lower.getValue().before) ? lower.getValue() : null;
  }

  /** Returns the range that contains what directly precedes {@code end}, which may be unbounded. */
  static @Nullable TombstoneRange preceding(
      NavigableMap<byte[], TombstoneRange> ranges, byte @Nullable [] end) {
    Map.Entry<byte[], TombstoneRange> lower =
        end == null ? ranges.lastEntry() : ranges.lowerEntry(end);
    byte[] before = lower == null ? null : lower.getValue().before;
    return lower == null || (before != null && isBelow(before, end)) ? null : lower.getValue();
  }

  /** Returns whether {@code key} is less than {@code end}, which is null if unbounded. */
  static boolean isBelow(byte[] key, byte @Nullable [] end) {
    return end == null || Arrays.compareUnsigned(key, end) < 0;
  }

  /** Returns the smallest key that is greater than {@code key}. */
  static byte[] successor(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  int sizeBytes() {
    return after.length + (before == null ? 0 : before.length);
  }
}
