package io.tidemark.mvcc.history;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.read.ValueScanner;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CompactionState;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Iterates in ascending revision order over the versions that are older than the compact revision
 * but still visible at it. Not thread-safe.
 *
 * <p>Candidates come from {@code retained} for the revisions that physical compaction has
 * processed, and from {@code events} for the rest. Some candidates are no longer visible, which
 * only their {@code latest} or {@code history} rows show. Those rows are fetched one revision at a
 * time, because the order of its sub-revisions is known only once they are read.
 */
final class RetainedVersionsCursor {
  private static final int SCAN_BATCH_ROWS = 64;

  private static final int SCAN_BATCH_KEY_BYTES = 1024 * 1024;
  private static final int FETCHES_PER_THROTTLE = 8;

  private static final Comparator<VersionRef> REF_ORDER =
      Comparator.comparingLong(VersionRef::main)
          .thenComparing(VersionRef::key, KeyComparator::compare);

  private record VersionRef(long main, ByteString key) {}

  private final StoreReader reader;
  private final ValueScanner values;
  private final long end;

  /** The first revision that physical compaction has not fully processed. */
  private final long firstUncompactedRevision;

  private final Runnable throttle;

  /**
   * The revision and key of versions that may be visible at the compact revision, and whose values
   * have not been read yet.
   */
  private final ArrayDeque<VersionRef> pendingRefs = new ArrayDeque<>();

  private final ArrayDeque<StoredRecord> ready = new ArrayDeque<>();

  /** The next revision to scan. */
  private long from;

  private long fetches;

  RetainedVersionsCursor(StoreReader reader, ValueScanner values, long from, Runnable throttle) {
    byte[] compaction = reader.get(ColumnFamily.META, CompactionState.key());
    long compactionPosition = CompactionState.decode(compaction).nextMain();
    this.reader = reader;
    this.values = values;
    this.from = from;
    this.end = Math.max(0, reader.state().compactRevision());
    this.firstUncompactedRevision = Math.min(end, compactionPosition);
    this.throttle = throttle;
  }

  @Nullable StoredRecord next() {
    while (ready.isEmpty() && (!pendingRefs.isEmpty() || from < end)) {
      if (fetches++ % FETCHES_PER_THROTTLE == 0) {
        throttle.run();
      }
      if (pendingRefs.isEmpty()) {
        pendingRefs.addAll(scanRefs());
      }
      fetchNextRevision();
    }
    return ready.poll();
  }

  /**
   * Returns the revision and key of the next versions that may be visible at the compact revision.
   * Never stops within a revision.
   */
  private Set<VersionRef> scanRefs() {
    boolean compacted = from < firstUncompactedRevision;
    long stop = compacted ? firstUncompactedRevision : end;
    Set<VersionRef> found = new TreeSet<>(REF_ORDER);
    int rows = 0;
    long keyBytes = 0;
    try (RowIterator iterator =
        openIterator(compacted ? ColumnFamily.RETAINED : ColumnFamily.EVENTS, stop)) {
      for (; iterator.isValid(); iterator.next()) {
        byte[] row = iterator.key();
        long main = KeyCodec.mainRevision(row);
        if ((rows >= SCAN_BATCH_ROWS || keyBytes >= SCAN_BATCH_KEY_BYTES) && main >= from) {
          return found;
        }
        if (compacted) {
          found.add(new VersionRef(main, KeyCodec.retainedUserKey(row)));
          keyBytes += row.length;
        } else {
          // Skip tombstones: a deleted key is not visible, and one revision may hold millions of
          // them.
          byte[] value = iterator.value();
          if (!RevisionRow.isTombstone(value)) {
            found.add(new VersionRef(main, RevisionRow.copyOfKey(value)));
            keyBytes += RevisionRow.keyEnd(value);
          }
        }
        rows++;
        from = main + 1;
      }
    }
    from = stop;
    return found;
  }

  private RowIterator openIterator(ColumnFamily family, long stop) {
    byte[] start = KeyCodec.revisionLowerBound(from);
    return reader.newIterator(family, start, KeyCodec.revisionLowerBound(stop), false);
  }

  private void fetchNextRevision() {
    List<StoredRecord> records = new ArrayList<>();
    long main = pendingRefs.isEmpty() ? 0 : pendingRefs.element().main();
    while (!pendingRefs.isEmpty() && pendingRefs.element().main() == main) {
      ByteString key = pendingRefs.remove().key();
      VersionedValue version = findVisible(key, main);
      if (version != null) {
        records.add(
            new StoredRecord(
                main, version.sub(), false, values.withValue(version).toKeyValue(key)));
      }
    }
    records.sort(Comparator.comparingInt(StoredRecord::sub));
    ready.addAll(records);
  }

  /** Returns the version with that mod revision, or null if the compact revision hides it. */
  private @Nullable VersionedValue findVisible(ByteString key, long main) {
    byte[] row = reader.get(ColumnFamily.LATEST, key.toByteArray());
    if (row != null && BigEndian.getLong(row, 0) == main) {
      return VersionedValue.decodeLatestRow(row);
    }
    row = reader.get(ColumnFamily.HISTORY, KeyCodec.historyKey(key, main));
    return row != null && VersionedValue.supersededAt(row) > end
        ? VersionedValue.decodeHistoryRow(main, row)
        : null;
  }
}
