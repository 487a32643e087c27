package io.tidemark.mvcc.history;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.read.SharedSnapshot;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.VersionedValue;
import io.tidemark.mvcc.txn.RevisionBatchFactory;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Replays what happened, one whole revision after the other, ascending, from a snapshot.
 *
 * <p>One thread at a time. Blocks on the disk. The deletions at the compact revision are kept, so a
 * replay from there shows them; previous pairs at that revision are compacted and absent.
 */
public final class HistoryCursor implements AutoCloseable {
  /** Heap cost of a change beside its bytes: rows, pairs and events, and places in lists. */
  private static final int CHANGE_OVERHEAD_BYTES = 256;

  /** Each byte is in the heap as read and as sent. */
  private static final int HEAP_COPIES = 2;

  /** From here on an array takes up to twice its size. */
  private static final int LARGE_ARRAY_BYTES = 256 * 1024;

  /** Enough of most rows to see whose they are. */
  private static final int ROW_PREFIX_BYTES = 256;

  /** After passing over so much, a revision comes even if it is empty: a reader may stop there. */
  static final int MAX_SKIPPED_BYTES = 32 * 1024;

  /**
   * What a replay shows.
   *
   * @param maxBytes heap for one revision and what is sent of it; one that takes more comes without
   *     changes and as {@link RevisionBatch#NOT_LOADED}
   */
  public record ScanOptions(EventFilter filter, long maxBytes) {}

  /**
   * A wanted row.
   *
   * @param withPrevKv whether the pair before it is wanted, too
   */
  private record MatchedRow(RevisionRow row, boolean withPrevKv) {}

  private final SharedSnapshot snapshot;
  private final StoreReader reader;
  private final RowIterator iterator;
  private final ScanOptions options;

  /** The first key of the interest's span. */
  private final byte[] spanStart;

  /** The first key behind it; null if there is none. */
  private final byte @Nullable [] spanEnd;

  /** The key of the row on which the scan stands. */
  private final byte[] rowKey = new byte[KeyCodec.REV_KEY_BYTES];

  /** How that row begins. Most rows are nobody's and are never read whole. */
  private final byte[] rowPrefix = new byte[ROW_PREFIX_BYTES];

  /** The wanted rows of the revision. */
  private final List<MatchedRow> matched = new ArrayList<>();

  private boolean valid;
  private @Nullable RevisionBatch batch;
  private long position;
  private long readBytes;

  private boolean closed;

  private HistoryCursor(
      SharedSnapshot snapshot,
      StoreReader reader,
      RowIterator iterator,
      long from,
      ScanOptions options) {
    this.snapshot = snapshot;
    this.reader = reader;
    this.iterator = iterator;
    this.position = from;
    this.options = options;
    KeyRange span = options.filter().span();
    this.spanStart = span.key().toByteArray();
    this.spanEnd = span.isUnbounded() ? null : span.exclusiveEnd().toByteArray();
  }

  /** The caller must be a user of {@code snapshot}. */
  public static HistoryCursor open(
      SharedSnapshot snapshot, StoreReader reader, long from, ScanOptions options) {
    if (!snapshot.retain()) {
      throw new IllegalStateException("the view is closed");
    }
    byte[] start = KeyCodec.revKey(from, 0);
    // Read once, so it should not push out of the cache what is read again and again.
    RowIterator iterator =
        reader.backend().newIterator(ColumnFamily.REV, reader.snapshot(), start, null, false);
    return new HistoryCursor(snapshot, reader, iterator, from, options);
  }

  /**
   * Moves to the next revision, wanted or not; false at the view's newest one. Most of those that
   * changed nothing in the interest's span are left out.
   */
  public boolean next() {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
    readBytes = skipRowsOutsideSpan();
    readKey();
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
      iterator.seek(KeyCodec.revKey(position, 0));
    }
    return true;
  }

  /**
   * Reads the matching changes of the cursor's first revision from {@code fromSub} on, as many as
   * fit into {@link ScanOptions#maxBytes} but at least one. Not to be mixed with {@link #next()}.
   */
  public RevisionFragment readFragment(int fromSub) {
    iterator.seek(KeyCodec.revKey(position, fromSub));
    readKey();
    boolean last = readRows(position, true);
    return new RevisionFragment(toBatch(position), last ? 0 : KeyCodec.subRevision(rowKey));
  }

  private RevisionBatch toBatch(long main) {
    return RevisionBatchFactory.create(
        main, matched.isEmpty() ? List.of() : changes(matched), readBytes);
  }

  /**
   * Allocates nothing: a million rows would fill the heap's space for new objects several times,
   * and each collection stops the member's writes. May end inside a revision.
   *
   * @return their bytes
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
   * @return false if it stopped at a row that exceeds {@link ScanOptions#maxBytes}
   */
  private boolean readRows(long main, boolean atLeastOne) {
    matched.clear();
    long heapBytes = 0;
    for (; valid && KeyCodec.mainRevision(rowKey) == main; iterator.next(), readKey()) {
      int rowBytes = iterator.value(rowPrefix);
      readBytes += rowBytes;
      byte[] start =
          RevisionRow.valueOffset(rowPrefix) <= ROW_PREFIX_BYTES ? rowPrefix : iterator.value();
      if (!options.filter().matches(RevisionRow.key(start), RevisionRow.isTombstone(start))) {
        continue;
      }
      RevisionRow row = RevisionRow.decode(rowKey, iterator.value());
      boolean previous = needsPrevKv(row);
      long bytes = (long) rowBytes + (previous ? row.prevRowBytes() : 0);
      heapBytes +=
          CHANGE_OVERHEAD_BYTES
              + (bytes < LARGE_ARRAY_BYTES ? HEAP_COPIES : 2 * HEAP_COPIES) * bytes;
      if (heapBytes > options.maxBytes() && !(atLeastOne && matched.isEmpty())) {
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
   * What {@link #next()} moved to. Changes that aren't wanted are left out, but their bytes count,
   * and so do those of the revisions that were left out before it.
   */
  public RevisionBatch batch() {
    RevisionBatch current = batch;
    if (current == null) {
      throw new IllegalStateException("the cursor stands on no revision");
    }
    return current;
  }

  /** The revision that comes next: where another cursor would have to start to go on. */
  public long position() {
    return position;
  }

  private List<Change> changes(List<MatchedRow> rows) {
    List<byte @Nullable []> previous = readPreviousRows(rows);
    List<Change> changes = new ArrayList<>(rows.size());
    int at = 0;
    for (MatchedRow matched : rows) {
      RevisionRow row = matched.row();
      KeyValue before = matched.withPrevKv() ? decodePrevious(row, previous.get(at++)) : null;
      VersionedValue version = row.version();
      changes.add(new Change(version.tombstone(), version.toKeyValue(row.key()), before));
    }
    return changes;
  }

  private List<byte @Nullable []> readPreviousRows(List<MatchedRow> rows) {
    List<byte[]> keys = new ArrayList<>();
    for (MatchedRow matched : rows) {
      if (matched.withPrevKv()) {
        keys.add(KeyCodec.histKey(matched.row().key(), matched.row().prevRevision()));
      }
    }
    if (keys.isEmpty()) {
      return List.of();
    }
    return reader.backend().multiGet(ColumnFamily.HIST, keys, reader.options());
  }

  // A previous pair of the compact revision is below it, so it is gone, physically yet or not.
  private boolean needsPrevKv(RevisionRow row) {
    return row.hasPrevKv()
        && row.version().modRevision() > reader.state().compactRevision()
        && options.filter().needsPrevKv(row.key(), row.version().tombstone());
  }

  private static KeyValue decodePrevious(RevisionRow row, byte @Nullable [] hist) {
    ByteString key = row.key();
    if (hist == null) {
      throw new StorageException(
          "no superseded version at revision " + row.prevRevision() + " of a key");
    }
    return VersionedValue.decodeHistRow(row.prevRevision(), hist).toKeyValue(key);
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
