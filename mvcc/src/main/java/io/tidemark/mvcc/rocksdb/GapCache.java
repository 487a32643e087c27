package io.tidemark.mvcc.rocksdb;

import io.tidemark.mvcc.schema.ColumnFamily;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers, for one write transaction, the gaps between the live rows of a column family that were
 * slow to cross. They hold RocksDB tombstones or compacted versions. These differ between members,
 * so no limit can count them, and an entry must not be able to cross them thousands of times. The
 * cache affects no result. Confined to the apply thread.
 */
public final class GapCache {
  /** A slower step costs more than the seek that can replace it. */
  static final long SLOW_STEP_NANOS = 5_000;

  static final long SLOW_SEEK_NANOS = 50_000;

  /** A step past a long key is slow without any gap. */
  private static final long NANOS_PER_KEY_BYTE = 8;

  /** The cache starts again when it is full. */
  private static final long MAX_BYTES = 2 << 20;

  private static final int GAP_OVERHEAD_BYTES = 96;

  final NavigableMap<byte[], TombstoneRange> gaps = new TreeMap<>(TombstoneIndex.EMPTY);
  private final RocksDbBackend backend;
  private final ColumnFamily family;
  private final Predicate<RowIterator> isLive;
  private long bytes;

  /**
   * Creates a cache that is valid until the next write that adds a row.
   *
   * @param isLive tests whether a read may need an iterator's current row
   */
  public GapCache(RocksDbBackend backend, ColumnFamily family, Predicate<RowIterator> isLive) {
    this.backend = backend;
    this.family = family;
    this.isLive = isLive;
  }

  /**
   * Opens an iterator over {@code [from, end)} that seeks past the known gaps and adds new ones.
   */
  public RowIterator newIterator(byte[] from, byte @Nullable [] end) {
    RowIterator rows = backend.newUnpositionedIterator(family, null, end, true);
    rows.skipGaps(this, end);
    rows.seek(from);
    return rows;
  }

  void onMoved(byte[] from, long deadlineNanos) {
    if (System.nanoTime() - deadlineNanos > NANOS_PER_KEY_BYTE * from.length) {
      add(from);
    }
  }

  /** Adds the whole gap around {@code key}, so that an iterator from any start key skips it. */
  void add(byte[] key) {
    if (TombstoneRange.containing(gaps, key) != null || gaps.containsKey(key)) {
      return;
    }
    try (RowIterator rows = backend.newUnpositionedIterator(family, null, null, true)) {
      rows.seekForPrev(key);
      while (rows.isValid() && !isLive.test(rows)) {
        rows.prev();
      }
      byte[] after = rows.isValid() ? rows.key() : new byte[0];
      rows.seek(TombstoneRange.successor(key));
      while (rows.isValid() && !isLive.test(rows)) {
        rows.next();
      }
      if (bytes > MAX_BYTES) {
        gaps.clear();
        bytes = 0;
      }
      TombstoneRange gap = new TombstoneRange(after, rows.isValid() ? rows.key() : null);
      gaps.put(after, gap);
      bytes += GAP_OVERHEAD_BYTES + gap.sizeBytes();
    }
  }
}
