package io.tidemark.mvcc.read;

import io.tidemark.mvcc.count.CountKeyCodec;
import io.tidemark.mvcc.count.CountRollupProgress;
import io.tidemark.mvcc.count.CountRollupRowReader;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import org.jspecify.annotations.Nullable;

/**
 * Counts by how many keys a range grew since a revision, out of the runs: the fewest that cover the
 * revisions since, two look-ups each. One thread.
 */
final class HistoricalKeyCounter implements AutoCloseable {
  private final CountIndexConfig shape;
  private final CountRollupProgress marks;
  private final RowIterator scan;
  private final byte[] from;
  private final byte @Nullable [] end;

  private HistoricalKeyCounter(
      CountIndexConfig shape,
      CountRollupProgress marks,
      RowIterator scan,
      byte[] from,
      byte @Nullable [] end) {
    this.shape = shape;
    this.marks = marks;
    this.scan = scan;
    this.from = from;
    this.end = end;
  }

  /**
   * Keys in {@code [from, end)} now, less those that were there at {@code revision}.
   *
   * @param end null for no end
   * @param revision at least the compact revision
   */
  static long since(StoreReader reader, byte[] from, byte @Nullable [] end, long revision) {
    RocksDbBackend engine = reader.engine();
    // Before the scan: what the marks promise is there in any later state.
    CountRollupProgress marks =
        CountRollupProgress.decode(
            engine.shape(),
            engine.get(ColumnFamily.META, CountRollupProgress.key(), reader.options()));
    byte[] first = CountKeyCodec.runKey(0, revision + 1);
    RowIterator scan = engine.scan(ColumnFamily.COUNT, reader.snapshot(), first, null, true);
    try (HistoricalKeyCounter turnover =
        new HistoricalKeyCounter(engine.shape(), marks, scan, from, end)) {
      return turnover.sum(revision + 1, reader.state().revision() + 1);
    }
  }

  private long sum(long first, long stop) {
    long sum = 0;
    long at = first;
    while (at < stop) {
      int level = marks.levelAt(shape, at);
      if (level > 0) {
        sum += run(level, at);
        at += shape.revisions(level);
      } else {
        long next = at < marks.built(1) ? Math.min(stop, shape.runFrom(1, at + 1)) : stop;
        sum += singles(at, next);
        at = next;
      }
    }
    return sum;
  }

  private long run(int level, long first) {
    // Behind the run, but no row of the next one: those may begin with the empty key.
    byte[] behind =
        end == null
            ? CountKeyCodec.runKey(level, first + shape.revisions(level) - 1)
            : CountKeyCodec.runKey(level, first, end);
    if (!seekBack(level, first, behind)) {
      return 0;
    }
    long belowEnd = CountRollupRowReader.below(scan.key(), scan.value(), end);
    boolean hasEarlier = seekBack(level, first, CountKeyCodec.runKey(level, first, from));
    return hasEarlier
        ? belowEnd - CountRollupRowReader.below(scan.key(), scan.value(), from)
        : belowEnd;
  }

  /** Moves to the last row at or before {@code key}; false if it isn't one of this run. */
  private boolean seekBack(int level, long first, byte[] key) {
    scan.seekForPrev(key);
    if (!scan.valid()) {
      return false;
    }
    byte[] found = scan.key();
    return CountKeyCodec.isOfLevel(level, found) && CountKeyCodec.runFirst(found) == first;
  }

  private long singles(long first, long stop) {
    long sum = 0;
    for (scan.seek(CountKeyCodec.runKey(0, first)); scan.valid(); scan.next()) {
      byte[] key = scan.key();
      if (!CountKeyCodec.isOfLevel(0, key) || CountKeyCodec.runFirst(key) >= stop) {
        break;
      }
      byte[] value = scan.value();
      sum +=
          CountRollupRowReader.below(key, value, end)
              - CountRollupRowReader.below(key, value, from);
    }
    return sum;
  }

  @Override
  public void close() {
    scan.close();
  }
}
