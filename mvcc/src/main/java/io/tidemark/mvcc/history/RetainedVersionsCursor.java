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
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;

/**
 * Iterates in ascending revision order over the versions that are older than the compact revision
 * but still visible at it. Not thread-safe.
 *
 * <p>Candidates come from {@code retained} for the revisions that physical compaction has
 * processed, and from {@code events} for the rest. Some candidates are no longer visible, which
 * only their {@code latest} or {@code history} rows show. Those rows are fetched in small batches,
 * so that the caller's rate-limiting callback runs often.
 */
final class RetainedVersionsCursor implements AutoCloseable {
  private static final int SCAN_BATCH_ROWS = 64;

  /**
   * The rows read per MultiGet; few enough to fit in memory even if every value has the maximum
   * size.
   */
  private static final int FETCH_BATCH_ROWS = 8;

  private static final Comparator<StoredRecord> BY_REVISION =
      Comparator.comparingLong(StoredRecord::main).thenComparingInt(StoredRecord::sub);

  private static final Comparator<VersionRef> REF_ORDER =
      Comparator.comparingLong(VersionRef::main)
          .thenComparing(VersionRef::key, KeyComparator::compare);

  private record VersionRef(long main, ByteString key) {}

  private final StoreReader reader;
  private final ValueScanner values;
  private final ReadOptions options;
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

  RetainedVersionsCursor(StoreReader reader, Runnable throttle) {
    this.reader = reader;
    this.values = new ValueScanner(reader);
    this.options = new ReadOptions().setFillCache(false);
    if (reader.snapshot() != null) {
      options.setSnapshot(reader.snapshot());
    }
    this.end = Math.max(0, reader.state().compactRevision());
    this.firstUncompactedRevision = Math.min(end, readCompactionPosition(reader, options));
    this.throttle = throttle;
  }

  private static long readCompactionPosition(StoreReader reader, ReadOptions options) {
    try {
      byte[] compaction = reader.backend().get(ColumnFamily.META, CompactionState.key(), options);
      return compaction == null ? 0 : CompactionState.decode(compaction).nextMain();
    } catch (RuntimeException e) {
      options.close();
      throw e;
    }
  }

  @Nullable StoredRecord next() {
    while (ready.isEmpty() && (!pendingRefs.isEmpty() || from < end)) {
      throttle.run();
      if (pendingRefs.isEmpty()) {
        pendingRefs.addAll(scanRefs());
      }
      try (values) {
        fetch(takeBatch());
      }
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
    try (RowIterator iterator =
        openIterator(compacted ? ColumnFamily.RETAINED : ColumnFamily.EVENTS, stop)) {
      for (; iterator.isValid(); iterator.next()) {
        byte[] row = iterator.key();
        long main = KeyCodec.mainRevision(row);
        if (rows >= SCAN_BATCH_ROWS && main >= from) {
          return found;
        }
        if (compacted) {
          found.add(new VersionRef(main, KeyCodec.retainedUserKey(row)));
        } else {
          // Skip tombstones: a deleted key is not visible, and one revision may hold millions of
          // them.
          byte[] value = iterator.value();
          if (!RevisionRow.isTombstone(value)) {
            found.add(new VersionRef(main, RevisionRow.copyOfKey(value)));
          }
        }
        rows++;
        from = main + 1;
      }
    }
    from = stop;
    return found;
  }

  /**
   * Dequeues the next versions to read. Takes whole revisions, because their sub-revision order is
   * known only once they are read.
   */
  private List<VersionRef> takeBatch() {
    List<VersionRef> taken = new ArrayList<>(FETCH_BATCH_ROWS);
    long last = 0;
    while (!pendingRefs.isEmpty()
        && (taken.size() < FETCH_BATCH_ROWS || pendingRefs.element().main() == last)) {
      VersionRef ref = pendingRefs.remove();
      taken.add(ref);
      last = ref.main();
    }
    return taken;
  }

  private RowIterator openIterator(ColumnFamily family, long stop) {
    byte[] start = KeyCodec.revisionLowerBound(from);
    return reader
        .backend()
        .newIterator(family, reader.snapshot(), start, KeyCodec.revisionLowerBound(stop), false);
  }

  private void fetch(List<VersionRef> taken) {
    if (taken.isEmpty()) {
      return;
    }
    List<StoredRecord> records = new ArrayList<>(taken.size());
    List<VersionRef> superseded = new ArrayList<>();
    List<byte[]> keys = taken.stream().map(ref -> ref.key().toByteArray()).toList();
    List<byte @Nullable []> newest = reader.backend().multiGet(ColumnFamily.LATEST, keys, options);
    int at = 0;
    for (VersionRef ref : taken) {
      byte[] row = newest.get(at++);
      if (row == null || BigEndian.getLong(row, 0) != ref.main()) {
        superseded.add(ref);
      } else {
        records.add(toRecord(ref, VersionedValue.decodeLatestRow(row)));
      }
    }
    fetchSuperseded(superseded, records);
    records.sort(BY_REVISION);
    ready.addAll(records);
  }

  private void fetchSuperseded(List<VersionRef> superseded, Collection<StoredRecord> records) {
    if (superseded.isEmpty()) {
      return;
    }
    List<byte[]> keys =
        superseded.stream().map(ref -> KeyCodec.historyKey(ref.key(), ref.main())).toList();
    List<byte @Nullable []> rows = reader.backend().multiGet(ColumnFamily.HISTORY, keys, options);
    for (int i = 0; i < rows.size(); i++) {
      byte[] row = rows.get(i);
      if (row != null && VersionedValue.supersededAt(row) > end) {
        VersionRef ref = superseded.get(i);
        records.add(toRecord(ref, VersionedValue.decodeHistoryRow(ref.main(), row)));
      }
    }
  }

  private StoredRecord toRecord(VersionRef ref, VersionedValue version) {
    return new StoredRecord(
        version.modRevision(),
        version.sub(),
        false,
        values.withValue(version).toKeyValue(ref.key()));
  }

  @Override
  public void close() {
    options.close();
  }
}
