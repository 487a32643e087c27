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
  private static final int CHANGE_BYTES = 256;

  /** Each byte is in the heap as read and as sent. */
  private static final int COPIES = 2;

  /** From here on an array takes up to twice its size. */
  private static final int LARGE_BYTES = 256 * 1024;

  /** Enough of most rows to see whose they are. */
  private static final int HEAD_BYTES = 256;

  /** After passing over so much, a revision comes even if it is empty: a reader may stop there. */
  static final int PASSED_BYTES_MAX = 32 * 1024;

  /**
   * What a replay shows.
   *
   * @param bytesMax heap for one revision and what is sent of it; one that takes more comes without
   *     changes and as {@link RevisionBatch#NOT_HELD}
   */
  public record ScanOptions(EventFilter interest, long bytesMax) {}

  /**
   * A wanted row.
   *
   * @param previous whether the pair before it is wanted, too
   */
  private record MatchedRow(RevisionRow row, boolean previous) {}

  private final SharedSnapshot snapshot;
  private final StoreReader reader;
  private final RowIterator scan;
  private final ScanOptions wish;

  /** The first key of the interest's span. */
  private final byte[] spanStart;

  /** The first key behind it; null if there is none. */
  private final byte @Nullable [] spanEnd;

  /** The key of the row on which the scan stands. */
  private final byte[] rowKey = new byte[KeyCodec.REV_KEY_BYTES];

  /** How that row begins. Most rows are nobody's and are never read whole. */
  private final byte[] head = new byte[HEAD_BYTES];

  /** The wanted rows of the revision. */
  private final List<MatchedRow> wanted = new ArrayList<>();

  private boolean onRow;
  private @Nullable RevisionBatch batch;
  private long position;
  private long readBytes;

  /** Heap that the wanted rows of the revision take, with what is sent of them. */
  private long heldBytes;

  private boolean closed;

  private HistoryCursor(
      SharedSnapshot snapshot, StoreReader reader, RowIterator scan, long from, ScanOptions wish) {
    this.snapshot = snapshot;
    this.reader = reader;
    this.scan = scan;
    this.position = from;
    this.wish = wish;
    KeyRange span = wish.interest().span();
    this.spanStart = span.key().toByteArray();
    this.spanEnd = span.isUnbounded() ? null : span.end().toByteArray();
  }

  /** The caller must be a user of {@code snapshot}. */
  public static HistoryCursor open(
      SharedSnapshot snapshot, StoreReader reader, long from, ScanOptions wish) {
    if (!snapshot.retain()) {
      throw new IllegalStateException("the view is closed");
    }
    byte[] start = KeyCodec.revKey(from, 0);
    // Read once, so it should not push out of the cache what is read again and again.
    RowIterator scan =
        reader.engine().scan(ColumnFamily.REV, reader.snapshot(), start, null, false);
    return new HistoryCursor(snapshot, reader, scan, from, wish);
  }

  /**
   * Moves to the next revision, wanted or not; false at the view's newest one. Most of those that
   * changed nothing in the interest's span are left out.
   */
  public boolean next() {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
    readBytes = passRowsOutsideSpan();
    readKey();
    if (!onRow) {
      batch = null;
      position = Math.max(position, reader.state().revision() + 1);
      return false;
    }
    long main = KeyCodec.main(rowKey);
    readRows(main);
    position = main + 1;
    batch =
        heldBytes > wish.bytesMax()
            ? RevisionBatch.notHeld(main, KeyRange.ALL)
            : RevisionBatchFactory.batch(
                main, wanted.isEmpty() ? List.of() : changes(wanted), readBytes);
    return true;
  }

  /**
   * Allocates nothing: a million rows would fill the heap's space for new objects several times,
   * and each collection stops the member's writes. May end inside a revision.
   *
   * @return their bytes
   */
  private long passRowsOutsideSpan() {
    long passed = 0;
    while (passed < PASSED_BYTES_MAX && scan.valid()) {
      int rowBytes = scan.value(head);
      if (RevisionRow.valueAt(head) > HEAD_BYTES || isHeadInSpan()) {
        break;
      }
      passed += rowBytes;
      scan.next();
    }
    return passed;
  }

  private boolean isHeadInSpan() {
    return RevisionRow.compareKey(head, spanStart) >= 0
        && (spanEnd == null || RevisionRow.compareKey(head, spanEnd) < 0);
  }

  /**
   * Reads the rows of {@code main} from where the scan stands. Once they take too much, the others
   * are passed over.
   */
  private void readRows(long main) {
    wanted.clear();
    heldBytes = 0;
    while (onRow && KeyCodec.main(rowKey) == main) {
      if (heldBytes <= wish.bytesMax()) {
        int rowBytes = scan.value(head);
        readBytes += rowBytes;
        byte[] start = RevisionRow.valueAt(head) <= HEAD_BYTES ? head : scan.value();
        if (wish.interest().inChange(RevisionRow.key(start), RevisionRow.tombstone(start))) {
          add(RevisionRow.decode(rowKey, scan.value()), rowBytes);
        }
      }
      scan.next();
      readKey();
    }
  }

  private void add(RevisionRow row, int rowBytes) {
    boolean previous = wantsPrevious(row);
    long bytes = (long) rowBytes + (previous ? row.beforeBytes() : 0);
    heldBytes += CHANGE_BYTES + (bytes < LARGE_BYTES ? COPIES : 2 * COPIES) * bytes;
    if (heldBytes > wish.bytesMax()) {
      wanted.clear();
    } else {
      wanted.add(new MatchedRow(row, previous));
    }
  }

  private void readKey() {
    onRow = scan.valid();
    if (onRow) {
      scan.key(rowKey);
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
    List<byte @Nullable []> previous = previousRows(rows);
    List<Change> changes = new ArrayList<>(rows.size());
    int at = 0;
    for (MatchedRow wanted : rows) {
      RevisionRow row = wanted.row();
      KeyValue before = wanted.previous() ? previousOf(row, previous.get(at++)) : null;
      VersionedValue version = row.version();
      changes.add(new Change(version.tombstone(), version.toKeyValue(row.key()), before));
    }
    return changes;
  }

  private List<byte @Nullable []> previousRows(List<MatchedRow> rows) {
    List<byte[]> keys = new ArrayList<>();
    for (MatchedRow wanted : rows) {
      if (wanted.previous()) {
        keys.add(KeyCodec.histKey(wanted.row().key(), wanted.row().before()));
      }
    }
    if (keys.isEmpty()) {
      return List.of();
    }
    return reader.engine().multiGet(ColumnFamily.HIST, keys, reader.options());
  }

  // A previous pair of the compact revision is below it, so it is gone, physically yet or not.
  private boolean wantsPrevious(RevisionRow row) {
    return row.showsPrevious()
        && row.version().mod() > reader.state().compactRevision()
        && wish.interest().inPrevious(row.key(), row.version().tombstone());
  }

  private static KeyValue previousOf(RevisionRow row, byte @Nullable [] hist) {
    ByteString key = row.key();
    if (hist == null) {
      throw new StorageException("no superseded version at revision " + row.before() + " of a key");
    }
    return VersionedValue.fromHist(row.before(), hist).toKeyValue(key);
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      scan.close();
      snapshot.release();
    }
  }
}
