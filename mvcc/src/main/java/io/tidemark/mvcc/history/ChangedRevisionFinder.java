package io.tidemark.mvcc.history;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.UnindexedRevision;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the revisions that changed some key ranges, in {@code keys} and {@code history}, which are
 * ordered by key. A replay of a few keys then costs their own events, however many revisions it
 * covers.
 *
 * <p>Costs are counted in small rows that are read in order. The search gives up once it costs half
 * as much as a scan of {@code events} would. Not thread-safe; blocks on disk I/O.
 */
final class ChangedRevisionFinder {
  /** The cost of positioning an iterator. */
  private static final int SEEK_COST = 8;

  /** A row costs one more for this many bytes. */
  private static final int BYTES_PER_COST = 256;

  /**
   * Limits the result's size, and the work that is wasted on a wide range each time that its replay
   * is resumed.
   */
  private static final int MAX_ROW_COST = 8_192;

  private final StoreReader reader;
  private final long from;
  private final NavigableSet<Long> revisions = new TreeSet<>();
  private final byte[] header = new byte[Long.BYTES];
  private long budget;

  private ChangedRevisionFinder(StoreReader reader, long from, long budget) {
    this.reader = reader;
    this.from = from;
    this.budget = budget;
  }

  /**
   * Returns a superset of the revisions from {@code from} on that have a change in the ranges, or
   * null if the caller should scan all revisions.
   */
  static @Nullable NavigableSet<Long> find(StoreReader reader, List<KeyRange> ranges, long from) {
    long spare = (reader.state().revision() - from) / 2 - 2L * SEEK_COST * ranges.size();
    if (spare <= 0 || from <= unindexedRevision(reader)) {
      return null;
    }
    // An ordinary key has a row in each column family, so many keys must not exceed the limit.
    long budget = Math.min(spare, MAX_ROW_COST + (long) SEEK_COST * ranges.size());
    ChangedRevisionFinder finder = new ChangedRevisionFinder(reader, from, budget);
    for (KeyRange range : ranges) {
      if (!finder.addLatest(range) || !finder.addSuperseded(range)) {
        return null;
      }
    }
    if (from <= reader.state().compactRevision()) {
      finder.revisions.add(from); // the versions that it deleted are compacted
    }
    return finder.revisions;
  }

  private static long unindexedRevision(StoreReader reader) {
    return UnindexedRevision.decode(reader.get(ColumnFamily.META, UnindexedRevision.key()));
  }

  private boolean addLatest(KeyRange range) {
    byte[] end = range.isUnbounded() ? null : range.exclusiveEnd().toByteArray();
    try (RowIterator rows =
        reader.newIterator(ColumnFamily.KEYS, range.key().toByteArray(), end, true)) {
      for (; rows.isValid() && readHeader(rows); rows.next()) {
        add(BigEndian.getLong(header, 0));
      }
    }
    return budget >= 0;
  }

  private boolean addSuperseded(KeyRange range) {
    byte[] start = KeyCodec.historyPrefix(range.key());
    byte[] end = range.isUnbounded() ? null : KeyCodec.historyPrefix(range.exclusiveEnd());
    try (RowIterator rows = reader.newIterator(ColumnFamily.HISTORY, start, end, true)) {
      while (rows.isValid() && readHeader(rows)) {
        byte[] key = rows.key();
        add(VersionedValue.supersededAt(header));
        if (add(KeyCodec.historyRevision(key))) {
          rows.next();
        } else {
          budget -= SEEK_COST / 2;
          rows.seek(KeyCodec.historyUpperBound(key)); // the key's other versions are older
        }
      }
    }
    return budget >= 0;
  }

  /** Reads the start of a row, and returns whether the search may go on. */
  private boolean readHeader(RowIterator rows) {
    budget -= 1 + rows.value(header) / BYTES_PER_COST;
    return budget >= 0;
  }

  private boolean add(long revision) {
    if (revision >= from) {
      revisions.add(revision);
    }
    return revision >= from;
  }
}
