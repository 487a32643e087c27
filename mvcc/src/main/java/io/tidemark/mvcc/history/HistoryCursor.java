package io.tidemark.mvcc.history;

import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.read.SharedSnapshot;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.RevisionRow.Ref;
import io.tidemark.mvcc.txn.RevisionBatchFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import org.jspecify.annotations.Nullable;

/**
 * Replays the changes in a snapshot, one whole revision at a time, in ascending order.
 *
 * <p>Not thread-safe. Blocks on disk I/O. A replay from the compact revision includes that
 * revision's tombstones, but not its previous key-values, which are compacted.
 */
public final class HistoryCursor implements AutoCloseable {
  /**
   * Estimated heap overhead per change: the row, key-value and event objects and their list slots.
   */
  private static final int CHANGE_OVERHEAD_BYTES = 256;

  /** Each byte is on the heap twice: as read and as encoded for sending. */
  private static final int HEAP_COPIES = 2;

  /**
   * An array of this size or more is charged double, because G1 may round it up to whole regions.
   */
  private static final int LARGE_ARRAY_BYTES = 256 * 1024;

  /** How much of each row is read before filtering; enough to contain the user key of most rows. */
  private static final int ROW_PREFIX_BYTES = 256;

  /**
   * After skipping this many bytes, the cursor returns a revision even if it is empty, so that the
   * caller can stop.
   */
  static final int MAX_SKIPPED_BYTES = 32 * 1024;

  /**
   * A row that matches the filter.
   *
   * @param prevKv the previous key-value, if it is to be loaded
   */
  private record MatchedRow(RevisionRow row, @Nullable Ref prevKv) {}

  private final SharedSnapshot snapshot;
  private final StoreReader reader;
  private final RowIterator iterator;
  private final EventFilter filter;
  private final long maxBytes;
  private final List<KeyRange> ranges;

  /** The inclusive start of the key range outside which the filter matches nothing. */
  private final byte[] spanStart;

  /**
   * The exclusive end of the key range outside which the filter matches nothing, or null if it is
   * unbounded.
   */
  private final byte @Nullable [] spanEnd;

  /** The key of the iterator's current row. */
  private final byte[] rowKey = new byte[KeyCodec.EVENT_KEY_BYTES];

  /**
   * The first bytes of the current row's value. Most rows do not match and are never read in full.
   */
  private final byte[] rowPrefix = new byte[ROW_PREFIX_BYTES];

  /** The matching rows of the current revision. */
  private final List<MatchedRow> matched = new ArrayList<>();

  /** The revisions that may match, or null if every revision is read. Set by the first step. */
  private @Nullable NavigableSet<Long> candidates;

  private boolean started;
  private boolean valid;
  private @Nullable RevisionBatch batch;
  private long position;
  private long readBytes;

  private boolean closed;

  /**
   * Opens a cursor. The caller must hold a reference to {@code snapshot}.
   *
   * @param maxBytes the heap limit for one revision, including the copy that is sent; a larger
   *     revision is returned without its changes, as {@link RevisionBatch#NOT_LOADED}
   */
  public HistoryCursor(SharedSnapshot snapshot, long from, EventFilter filter, long maxBytes) {
    this.snapshot = snapshot.share();
    this.reader = snapshot.reader();
    // These rows are read once, so they must not evict hot blocks from the block cache.
    this.iterator =
        reader.newIterator(ColumnFamily.EVENTS, KeyCodec.eventKey(from, 0), null, false);
    this.position = from;
    this.filter = filter;
    this.maxBytes = maxBytes;
    this.ranges = filter.ranges();
    KeyRange span = ranges.stream().reduce(KeyRange::span).orElseThrow();
    this.spanStart = span.key().toByteArray();
    this.spanEnd = span.isUnbounded() ? null : span.exclusiveEnd().toByteArray();
  }

  /**
   * Advances to the next revision, which may have no matching changes. Most revisions with no
   * change in the filter's key range are skipped.
   *
   * @return false if the snapshot has no more revisions
   */
  public boolean next() {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
    valid = seekToCandidate();
    if (valid) {
      readBytes = skipRowsOutsideSpan();
      readKey();
    }
    if (!valid) {
      batch = null;
      position = Math.max(position, reader.state().revision() + 1);
      return false;
    }
    long main = KeyCodec.mainRevision(rowKey);
    position = main + 1;
    if (readRows(main, false)) {
      batch = toBatch(main);
    } else {
      batch = RevisionBatch.notLoaded(main, KeyRange.ALL);
      iterator.seek(KeyCodec.eventKey(position, 0));
    }
    return true;
  }

  /** Skips the revisions that are known not to match, and returns false if none remains. */
  private boolean seekToCandidate() {
    if (!started) {
      started = true;
      candidates = ChangedRevisionFinder.find(reader, ranges, position);
    }
    Long next = candidates == null ? Long.valueOf(position) : candidates.ceiling(position);
    if (next != null && next > position) {
      iterator.seek(KeyCodec.eventKey(next, 0));
    }
    return next != null;
  }

  /**
   * Reads the matching changes of the cursor's first revision from {@code fromSub} on, as many as
   * fit into {@code maxBytes} but at least one. Not to be mixed with {@link #next()}.
   */
  public RevisionFragment readFragment(int fromSub) {
    iterator.seek(KeyCodec.eventKey(position, fromSub));
    readKey();
    boolean last = readRows(position, true);
    return new RevisionFragment(toBatch(position), last ? 0 : KeyCodec.subRevision(rowKey));
  }

  private RevisionBatch toBatch(long main) {
    return RevisionBatchFactory.create(
        main, matched.isEmpty() ? List.of() : changes(matched), readBytes);
  }

  /**
   * Skips rows outside the filter's key range, and may stop within a revision. Does not allocate: a
   * long scan would otherwise cause young GCs, which pause the member's writes.
   *
   * @return the number of bytes skipped
   */
  private long skipRowsOutsideSpan() {
    long skipped = 0;
    while (skipped < MAX_SKIPPED_BYTES && iterator.isValid()) {
      int rowBytes = iterator.value(rowPrefix);
      if (RevisionRow.valueOffset(rowPrefix) > ROW_PREFIX_BYTES || isRowInSpan()) {
        break;
      }
      skipped += rowBytes;
      iterator.next();
    }
    return skipped;
  }

  private boolean isRowInSpan() {
    return RevisionRow.compareKey(rowPrefix, spanStart) >= 0
        && (spanEnd == null || RevisionRow.compareKey(rowPrefix, spanEnd) < 0);
  }

  /**
   * Reads the matching rows of {@code main} from the iterator's position on.
   *
   * @return false if it stopped at a row that exceeds {@code maxBytes}
   */
  private boolean readRows(long main, boolean atLeastOne) {
    matched.clear();
    long heapBytes = 0;
    for (; valid && KeyCodec.mainRevision(rowKey) == main; iterator.next(), readKey()) {
      int rowBytes = iterator.value(rowPrefix);
      readBytes += rowBytes;
      byte[] start =
          RevisionRow.valueOffset(rowPrefix) <= ROW_PREFIX_BYTES ? rowPrefix : iterator.value();
      if (!filter.matches(RevisionRow.key(start), RevisionRow.isTombstone(start))) {
        continue;
      }
      RevisionRow row = RevisionRow.decode(rowKey, iterator.value());
      Ref previous = needsPrevKv(row) ? row.prevKv() : null;
      long bytes =
          (long) rowBytes
              + (previous == null
                  ? 0
                  : RevisionRow.accountedBytes(row.key(), previous.valueBytes()));
      heapBytes +=
          CHANGE_OVERHEAD_BYTES
              + (bytes < LARGE_ARRAY_BYTES ? HEAP_COPIES : 2 * HEAP_COPIES) * bytes;
      if (heapBytes > maxBytes && !(atLeastOne && matched.isEmpty())) {
        return false;
      }
      matched.add(new MatchedRow(row, previous));
    }
    return true;
  }

  private void readKey() {
    valid = iterator.isValid();
    if (valid) {
      iterator.key(rowKey);
    }
  }

  /**
   * Returns the revision that {@link #next()} moved to, with only its matching changes. Its byte
   * count also includes the filtered changes and the revisions skipped before it.
   */
  public RevisionBatch batch() {
    RevisionBatch current = batch;
    if (current == null) {
      throw new IllegalStateException("the cursor is not positioned on a revision");
    }
    return current;
  }

  /** Returns the next revision to read, from which a new cursor can resume. */
  public long position() {
    return position;
  }

  private List<Change> changes(List<MatchedRow> rows) {
    List<Change> changes = new ArrayList<>(rows.size());
    for (MatchedRow matched : rows) {
      RevisionRow row = matched.row();
      Ref prevKv = matched.prevKv();
      KeyValue before =
          prevKv == null
              ? null
              : reader.event(prevKv.main(), prevKv.sub()).version().toKeyValue(row.key());
      changes.add(
          new Change(row.version().tombstone(), row.version().toKeyValue(row.key()), before));
    }
    return changes;
  }

  // The previous key-value of a change at the compact revision is compacted, even if it is still on
  // disk.
  private boolean needsPrevKv(RevisionRow row) {
    return row.prevKv() != null
        && row.version().modRevision() > reader.state().compactRevision()
        && filter.needsPrevKv(row.key(), row.version().tombstone());
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      iterator.close();
      snapshot.release();
    }
  }
}
