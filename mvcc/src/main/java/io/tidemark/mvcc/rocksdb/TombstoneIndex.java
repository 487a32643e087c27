package io.tidemark.mvcc.rocksdb;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;

/**
 * Remembers the key ranges that contain only RocksDB tombstones, so that a {@link RowIterator}
 * seeks past them. There is one index for {@code keys}, and one for the keys that are attached to
 * leases. Otherwise, each read of a queue or a lock would step over every key that was deleted
 * there, and each permission check of a lease over every key that it has had, since the last
 * RocksDB compaction. RocksDB's own remedies do not bound this cost: its range tombstones do not
 * skip entries of the same memtable, and a flush after every few deletions would write thousands of
 * files.
 *
 * <p>A deleted key that borders on a range, and a sample of the others, is expanded to the range
 * between the neighboring keys. A created key splits its range. Each range starts directly after an
 * existing key, so an iterator stops there before it reaches the tombstones. The index is a cache
 * in memory: it affects no result, and is rebuilt by the first deletions after a restart.
 *
 * <p>Confined to the apply thread, which publishes immutable copies to the readers.
 */
public final class TombstoneIndex {
  /** No ranges. Never modified. */
  static final NavigableMap<byte[], TombstoneRange> EMPTY = new TreeMap<>(Arrays::compareUnsigned);

  /** One in this many deletions starts a range, unless it borders on one already. */
  private static final int SAMPLING_INTERVAL = 16;

  private static final int MAX_SAMPLES_PER_ENTRY = 256;

  /** Stepping over this many entries costs about as much as a seek. */
  private static final long MIN_ENTRIES_PER_RANGE = 8;

  /** Pruning counts no further, which bounds its time on the apply thread. */
  private static final long MAX_COUNTED_ENTRIES = 1024;

  private static final int MIN_PRUNE_THRESHOLD = 8;

  /** Pruning leaves at most this many ranges; there may be twice as many before the next. */
  private static final int MAX_RANGES = 256;

  private static final long MAX_KEY_BYTES = 4 << 20;

  /** Longer bounds would soon be pruned, and the tombstones between them scanned again. */
  private static final int MAX_SAMPLED_KEY_BYTES = 4096;

  private final RocksDbBackend backend;
  private final ColumnFamily family;
  private final byte[] prefix;
  private final byte @Nullable [] prefixEnd;
  private final TreeMap<byte[], TombstoneRange> ranges = new TreeMap<>(EMPTY);
  private final List<byte[]> deletedKeys = new ArrayList<>();

  /** The ranges that are valid for each open snapshot, unless there are none. */
  private final Map<Snapshot, NavigableMap<byte[], TombstoneRange>> snapshots =
      new ConcurrentHashMap<>();

  // A fixed interval could always miss one of two queues that are used in turn.
  private final SplittableRandom sampler = new SplittableRandom(0);

  /** A range in which the next write leaves no key, or null. */
  private @Nullable KeyRange emptied;

  private int pruneThreshold = MIN_PRUNE_THRESHOLD;
  private boolean split;
  private volatile NavigableMap<byte[], TombstoneRange> published = EMPTY;

  /** Creates the index of the rows that begin with a prefix, which may be empty. */
  TombstoneIndex(RocksDbBackend backend, ColumnFamily family, byte[] prefix) {
    this.backend = backend;
    this.family = family;
    this.prefix = prefix;
    this.prefixEnd = prefix.length == 0 ? null : KeyCodec.prefixEnd(prefix);
  }

  /** Returns whether the index has all rows in {@code [from, end)}; null is unbounded. */
  boolean covers(ColumnFamily other, byte @Nullable [] from, byte @Nullable [] end) {
    return other == family
        && (prefixEnd == null
            || (from != null
                && end != null
                && covers(from)
                && !TombstoneRange.isBelow(prefixEnd, end)));
  }

  /** Returns whether a row of the index's column family is in the index. */
  public boolean covers(byte[] row) {
    return !TombstoneRange.isBelow(row, prefix) && TombstoneRange.isBelow(row, prefixEnd);
  }

  /**
   * Returns the ranges by their lower bounds. They are valid for every state that RocksDB has while
   * this method returns the same instance, which must not be modified. Thread-safe.
   */
  NavigableMap<byte[], TombstoneRange> current() {
    return published;
  }

  /** Keeps the ranges that were {@link #current} while a snapshot was taken. Thread-safe. */
  void onSnapshot(Snapshot snapshot, NavigableMap<byte[], TombstoneRange> valid) {
    if (!valid.isEmpty()) {
      snapshots.put(snapshot, valid);
    }
  }

  /** Forgets a snapshot. Thread-safe. */
  void onRelease(Snapshot snapshot) {
    snapshots.remove(snapshot);
  }

  /** Returns the ranges that are valid for an open snapshot. Thread-safe. */
  NavigableMap<byte[], TombstoneRange> of(Snapshot snapshot) {
    return snapshots.getOrDefault(snapshot, EMPTY);
  }

  /** Records a key that the next write creates. {@link #beforeWrite} must follow. */
  public void onCreate(ByteString created) {
    if (ranges.isEmpty()) {
      return;
    }
    byte[] key = created.toByteArray();
    TombstoneRange range = TombstoneRange.containing(ranges, key);
    if (range != null) {
      ranges.put(range.after, new TombstoneRange(range.after, key));
      ranges.put(key, new TombstoneRange(key, range.before));
      split = true;
    }
  }

  /** Records a key that the next write deletes. */
  public void onDelete(ByteString deleted) {
    byte[] key = deleted.toByteArray();
    TombstoneRange lower = valueOf(ranges.floorEntry(key));
    boolean isBound =
        lower != null && (Arrays.equals(lower.after, key) || Arrays.equals(lower.before, key));
    if (isBound
        || (sampler.nextInt(SAMPLING_INTERVAL) == 0
            && key.length <= MAX_SAMPLED_KEY_BYTES
            && deletedKeys.size() < MAX_SAMPLES_PER_ENTRY)) {
      deletedKeys.add(key);
    }
  }

  /** Records that the next write leaves no key in a range, which saves a scan of its tombstones. */
  public void onEmptied(KeyRange range) {
    emptied = range;
  }

  /** Publishes ranges without the created keys, before any reader can see those keys. */
  public void beforeWrite() {
    if (split) {
      published = new TreeMap<>(ranges);
    }
  }

  /** Publishes ranges with the deleted keys, once the entry is written. Blocks on disk I/O. */
  public void afterWrite() {
    KeyRange knownEmpty = emptied;
    emptied = null;
    if (!split && deletedKeys.isEmpty()) {
      return;
    }
    try {
      for (byte[] key : deletedKeys) {
        expand(key, knownEmpty);
      }
      if (ranges.size() > pruneThreshold || keyBytes() > MAX_KEY_BYTES) {
        prune();
      }
    } catch (RocksDBException e) {
      throw RocksDbBackend.storageException("scan", e);
    }
    deletedKeys.clear();
    split = false;
    published = ranges.isEmpty() ? EMPTY : new TreeMap<>(ranges);
  }

  /** Adds the range around a deleted key, and merges it with the ranges that it reaches. */
  private void expand(byte[] key, @Nullable KeyRange knownEmpty) throws RocksDBException {
    if (TombstoneRange.containing(ranges, key) != null) {
      return;
    }
    TombstoneRange lower = valueOf(ranges.lowerEntry(key));
    TombstoneRange upper = valueOf(ranges.ceilingEntry(key));
    byte[] end = upper == null ? null : TombstoneRange.successor(upper.after);
    byte[] next =
        knownEmpty != null && knownEmpty.contains(UnsafeByteOperations.unsafeWrap(key))
            ? endOf(knownEmpty)
            : key;
    byte[] before =
        next != null && TombstoneRange.isBelow(next, end) ? findKey(next, end, false, 0) : null;
    if (Arrays.equals(before, key)) {
      return; // the same entry created it again
    }
    if (before == null && upper != null) {
      ranges.remove(upper.after);
      before = upper.before;
    }
    byte[] from = lower == null || lower.before == null ? new byte[0] : lower.before;
    byte[] after = Arrays.equals(from, key) ? null : findKey(from, key, true, 0);
    if (after == null) {
      after = lower == null ? from : lower.after;
    }
    ranges.put(after, new TombstoneRange(after, before));
  }

  private static byte @Nullable [] endOf(KeyRange range) {
    return range.isUnbounded() ? null : range.exclusiveEnd().toByteArray();
  }

  /** Drops the ranges with the fewest tombstones, including those that RocksDB has compacted. */
  private void prune() throws RocksDBException {
    long minEntries = MIN_ENTRIES_PER_RANGE;
    do {
      for (TombstoneRange range : List.copyOf(ranges.values())) {
        if (!hasMoreEntriesThan(range, minEntries)) {
          ranges.remove(range.after);
        }
      }
      minEntries *= 2;
    } while (isOverLimit() && minEntries <= MAX_COUNTED_ENTRIES);
    while (isOverLimit()) {
      ranges.remove(
          Collections.max(ranges.values(), Comparator.comparingInt(TombstoneRange::sizeBytes))
              .after);
    }
    pruneThreshold = Math.max(MIN_PRUNE_THRESHOLD, 2 * ranges.size());
  }

  private boolean isOverLimit() {
    return ranges.size() > MAX_RANGES || keyBytes() > MAX_KEY_BYTES;
  }

  private boolean hasMoreEntriesThan(TombstoneRange range, long entries) throws RocksDBException {
    try {
      findKey(TombstoneRange.successor(range.after), range.before, false, entries);
      return false;
    } catch (RocksDBException e) {
      if (e.getStatus() != null && e.getStatus().getCode() == Status.Code.Incomplete) {
        return true;
      }
      throw e;
    }
  }

  /**
   * Returns the first or the last existing key in {@code [from, end)}, or null if there is none.
   *
   * @param maxSkipped RocksDB's {@code max_skippable_internal_keys}; 0 for no limit
   */
  private byte @Nullable [] findKey(
      byte[] from, byte @Nullable [] end, boolean last, long maxSkipped) throws RocksDBException {
    byte[] lower = TombstoneRange.isBelow(from, prefix) ? prefix : from;
    byte[] upper = end == null ? prefixEnd : end;
    try (Slice lowerBound = new Slice(lower);
        Slice upperBound = upper == null ? null : new Slice(upper);
        ReadOptions options = new ReadOptions()) {
      options.setIterateLowerBound(lowerBound).setMaxSkippableInternalKeys(maxSkipped);
      if (upperBound != null) {
        options.setIterateUpperBound(upperBound);
      }
      try (RocksIterator iterator = backend.newRocksIterator(family, options)) {
        if (last) {
          iterator.seekToLast();
        } else {
          iterator.seek(lower);
        }
        if (iterator.isValid()) {
          return iterator.key();
        }
        iterator.status();
        return null;
      }
    }
  }

  private long keyBytes() {
    long bytes = 0;
    for (TombstoneRange range : ranges.values()) {
      bytes += range.sizeBytes();
    }
    return bytes;
  }

  private static @Nullable TombstoneRange valueOf(
      Map.@Nullable Entry<byte[], TombstoneRange> entry) {
    return entry == null ? null : entry.getValue();
  }
}
