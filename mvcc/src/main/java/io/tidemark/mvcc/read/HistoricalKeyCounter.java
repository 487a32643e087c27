package io.tidemark.mvcc.read;

import io.tidemark.mvcc.count.CountKeyCodec;
import io.tidemark.mvcc.count.CountRollupProgress;
import io.tidemark.mvcc.count.CountRollupRowReader;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import org.jspecify.annotations.Nullable;

/**
 * Computes how the number of keys in a range has changed since a revision. It covers the later
 * revisions with the fewest rollups (stored lists of the keys created and deleted in a revision
 * interval), with two seeks each. Not thread-safe.
 */
final class HistoricalKeyCounter {
  private final CountIndexConfig indexConfig;
  private final CountRollupProgress progress;
  private final RowIterator iterator;
  private final byte[] from;
  private final byte @Nullable [] end;

  private HistoricalKeyCounter(
      CountIndexConfig indexConfig,
      CountRollupProgress progress,
      RowIterator iterator,
      byte[] from,
      byte @Nullable [] end) {
    this.indexConfig = indexConfig;
    this.progress = progress;
    this.iterator = iterator;
    this.from = from;
    this.end = end;
  }

  /**
   * Returns the current number of keys in {@code [from, end)} minus the number at {@code revision}.
   *
   * @param end null if unbounded
   * @param revision at least the compact revision
   */
  static long deltaSince(StoreReader reader, byte[] from, byte @Nullable [] end, long revision) {
    CountIndexConfig indexConfig = reader.backend().countIndexConfig();
    // Read which rollups are built before opening the iterator, so that the iterator sees the rows
    // of all of them.
    CountRollupProgress progress =
        CountRollupProgress.decode(
            indexConfig, reader.get(ColumnFamily.META, CountRollupProgress.key()));
    byte[] first = CountKeyCodec.rollupKey(0, revision + 1);
    try (RowIterator iterator = reader.newIterator(ColumnFamily.COUNT, first, null, true)) {
      HistoricalKeyCounter counter =
          new HistoricalKeyCounter(indexConfig, progress, iterator, from, end);
      return counter.sum(revision + 1, reader.state().revision() + 1);
    }
  }

  private long sum(long first, long stop) {
    long sum = 0;
    long at = first;
    while (at < stop) {
      int level = progress.levelAt(indexConfig, at);
      if (level > 0) {
        sum += sumRollup(level, at);
        at += indexConfig.revisionsPerRollup(level);
      } else {
        long next =
            at < progress.builtUpTo(1)
                ? Math.min(stop, indexConfig.ceilingRollupStart(1, at + 1))
                : stop;
        sum += sumSingleRevisions(at, next);
        at = next;
      }
    }
    return sum;
  }

  private long sumRollup(int level, long first) {
    // For an unbounded range, seek to this rollup's last revision, which sorts after all its rows.
    // The next rollup's start could equal a row of that rollup, one for the empty key.
    byte[] upperBound =
        end == null
            ? CountKeyCodec.rollupKey(level, first + indexConfig.revisionsPerRollup(level) - 1)
            : CountKeyCodec.rollupKey(level, first, end);
    if (!seekForPrev(level, first, upperBound)) {
      return 0;
    }
    long belowEnd = CountRollupRowReader.sumBelow(iterator.key(), iterator.value(), end);
    boolean hasEarlier = seekForPrev(level, first, CountKeyCodec.rollupKey(level, first, from));
    return hasEarlier
        ? belowEnd - CountRollupRowReader.sumBelow(iterator.key(), iterator.value(), from)
        : belowEnd;
  }

  /**
   * Seeks to the last row at or before {@code key} and returns whether it belongs to the given
   * rollup.
   */
  private boolean seekForPrev(int level, long first, byte[] key) {
    iterator.seekForPrev(key);
    if (!iterator.isValid()) {
      return false;
    }
    byte[] found = iterator.key();
    return CountKeyCodec.hasLevel(level, found)
        && CountKeyCodec.rollupStartRevision(found) == first;
  }

  private long sumSingleRevisions(long first, long stop) {
    long sum = 0;
    for (iterator.seek(CountKeyCodec.rollupKey(0, first)); iterator.isValid(); iterator.next()) {
      byte[] key = iterator.key();
      if (!CountKeyCodec.hasLevel(0, key) || CountKeyCodec.rollupStartRevision(key) >= stop) {
        break;
      }
      byte[] value = iterator.value();
      sum +=
          CountRollupRowReader.sumBelow(key, value, end)
              - CountRollupRowReader.sumBelow(key, value, from);
    }
    return sum;
  }
}
