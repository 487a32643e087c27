package io.tidemark.mvcc.read;

import io.tidemark.mvcc.count.CountKeyCodec;
import io.tidemark.mvcc.count.CountRollupProgress;
import io.tidemark.mvcc.count.CountRollupRowReader;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.KeyCodec;
import org.jspecify.annotations.Nullable;

/**
 * Computes how the number of keys in a range has changed since a revision. It covers the later
 * revisions with the fewest rollups (stored lists of the keys created and deleted in a revision
 * interval), with two seeks each. Not thread-safe.
 */
final class HistoricalKeyCounter {
  /** Reading more rows of a run costs more than seeking to both ends of the range. */
  private static final int ROWS_BEFORE_SEEK = 8;

  private static final byte[] NO_KEY = {};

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
    try (RowIterator iterator = reader.newScan(ColumnFamily.COUNT, first, null, false, 0)) {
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
        sum += sumRun(CountKeyCodec.rollupKey(level, at), level, 0);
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

  /**
   * Sums the range in one run.
   *
   * @param run has the prefix of the run's row keys
   * @param initial the running sum before its first row
   */
  private long sumRun(byte[] run, int level, long initial) {
    return sumBelow(run, level, end, initial) - sumBelow(run, level, from, initial);
  }

  private long sumBelow(byte[] run, int level, byte @Nullable [] bound, long initial) {
    byte[] last =
        bound == null ? KeyCodec.prefixEnd(rowKey(run, level, NO_KEY)) : rowKey(run, level, bound);
    iterator.seekForPrev(last);
    if (bound == null && iterator.isAt(last)) {
      iterator.prev(); // the next run's row for the empty key
    }
    return iterator.isValid() && CountKeyCodec.isSameRun(run, iterator.key())
        ? CountRollupRowReader.sumBelow(iterator.key(), iterator.value(), bound)
        : initial;
  }

  private static byte[] rowKey(byte[] run, int level, byte[] key) {
    return CountKeyCodec.rollupKey(
        level, CountKeyCodec.rollupStartRevision(run), CountKeyCodec.run(run), key);
  }

  private long sumSingleRevisions(long first, long stop) {
    long sum = 0;
    for (iterator.seek(CountKeyCodec.rollupKey(0, first)); iterator.isValid(); ) {
      byte[] run = iterator.key();
      if (!CountKeyCodec.hasLevel(0, run) || CountKeyCodec.rollupStartRevision(run) >= stop) {
        break;
      }
      sum += sumSingleRun(run);
    }
    return sum;
  }

  /** Sums the run on whose first row the iterator is, and moves past it. */
  private long sumSingleRun(byte[] run) {
    long initial = 0;
    long sum = 0;
    byte[] key = run;
    for (int rows = 0; key != null && CountKeyCodec.isSameRun(run, key); rows++) {
      if (rows == ROWS_BEFORE_SEEK && CountKeyCodec.run(run) != CountKeyCodec.UNSUMMED_RUN) {
        sum = sumRun(run, 0, initial);
        iterator.seek(KeyCodec.prefixEnd(rowKey(run, 0, NO_KEY)));
        break;
      }
      byte[] value = iterator.value();
      initial = rows == 0 ? CountRollupRowReader.sumBelow(key, value, NO_KEY) : initial;
      sum +=
          CountRollupRowReader.sumBelow(key, value, end)
              - CountRollupRowReader.sumBelow(key, value, from);
      iterator.next();
      key = iterator.isValid() ? iterator.key() : null;
    }
    return sum;
  }
}
