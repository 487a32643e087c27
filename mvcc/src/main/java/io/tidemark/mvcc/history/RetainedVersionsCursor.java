package io.tidemark.mvcc.history;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.mvcc.read.StoreReader;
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
 * The versions that are older than the compact revision and visible at it, ascending by revision.
 * One thread.
 *
 * <p>{@code settled} tells which there are, up to where physical compaction has come; {@code rev}
 * does from there on. Both name some that can't be seen any more: their rows say so, which are
 * fetched for a few at a time, so that nobody waits long for a pause.
 */
final class RetainedVersionsCursor implements AutoCloseable {
  private static final int FIND_ROWS = 64;

  /** So few that they may all be as large as a value can be. */
  private static final int FETCH_ROWS = 8;

  private static final Comparator<StoredRecord> BY_REVISION =
      Comparator.comparingLong(StoredRecord::main).thenComparingInt(StoredRecord::sub);

  private static final Comparator<VersionRef> PLACE_ORDER =
      Comparator.comparingLong(VersionRef::main)
          .thenComparing(VersionRef::key, KeyComparator::compare);

  private record VersionRef(long main, ByteString key) {}

  private final StoreReader reader;
  private final ReadOptions options;
  private final long end;

  /** First revision with rows of {@code rev} that physical compaction hasn't passed. */
  private final long unswept;

  private final Runnable pause;

  /** Found, not fetched yet. */
  private final ArrayDeque<VersionRef> places = new ArrayDeque<>();

  private final ArrayDeque<StoredRecord> ready = new ArrayDeque<>();

  /** All that is older was found. */
  private long from;

  RetainedVersionsCursor(StoreReader reader, Runnable pause) {
    this.reader = reader;
    this.options = new ReadOptions().setFillCache(false);
    if (reader.snapshot() != null) {
      options.setSnapshot(reader.snapshot());
    }
    this.end = Math.max(0, reader.state().compactRevision());
    this.unswept = Math.min(end, sweptTo(reader, options));
    this.pause = pause;
  }

  private static long sweptTo(StoreReader reader, ReadOptions options) {
    try {
      byte[] sweep = reader.engine().get(ColumnFamily.META, CompactionState.key(), options);
      return sweep == null ? 0 : CompactionState.decode(sweep).main();
    } catch (RuntimeException e) {
      options.close();
      throw e;
    }
  }

  @Nullable StoredRecord next() {
    while (ready.isEmpty() && (!places.isEmpty() || from < end)) {
      pause.run();
      if (places.isEmpty()) {
        places.addAll(find());
      }
      fetch(take());
    }
    return ready.poll();
  }

  /** The places of the next revisions, as whole revisions. */
  private Set<VersionRef> find() {
    boolean swept = from < unswept;
    long stop = swept ? unswept : end;
    Set<VersionRef> found = new TreeSet<>(PLACE_ORDER);
    try (RowIterator scan = scan(swept ? ColumnFamily.SETTLED : ColumnFamily.REV, stop)) {
      for (; scan.valid(); scan.next()) {
        byte[] row = scan.key();
        long main = KeyCodec.main(row);
        if (found.size() >= FIND_ROWS && main >= from) {
          return found;
        }
        ByteString key = swept ? KeyCodec.settledUserKey(row) : RevisionRow.copyOfKey(scan.value());
        found.add(new VersionRef(main, key));
        from = main + 1;
      }
    }
    from = stop;
    return found;
  }

  /** Whole revisions, since only the records know their place inside one. */
  private List<VersionRef> take() {
    List<VersionRef> taken = new ArrayList<>(FETCH_ROWS);
    long last = 0;
    while (!places.isEmpty() && (taken.size() < FETCH_ROWS || places.element().main() == last)) {
      VersionRef place = places.remove();
      taken.add(place);
      last = place.main();
    }
    return taken;
  }

  private RowIterator scan(ColumnFamily family, long stop) {
    byte[] start = KeyCodec.fromMain(from);
    return reader.engine().scan(family, reader.snapshot(), start, KeyCodec.fromMain(stop), false);
  }

  private void fetch(List<VersionRef> taken) {
    if (taken.isEmpty()) {
      return;
    }
    List<StoredRecord> records = new ArrayList<>(taken.size());
    List<VersionRef> replaced = new ArrayList<>();
    List<byte[]> keys = taken.stream().map(place -> place.key().toByteArray()).toList();
    List<byte @Nullable []> newest = reader.engine().multiGet(ColumnFamily.CUR, keys, options);
    int at = 0;
    for (VersionRef place : taken) {
      byte[] row = newest.get(at++);
      if (row == null || BigEndian.getLong(row, 0) != place.main()) {
        replaced.add(place);
      } else {
        records.add(record(place, VersionedValue.fromCur(row)));
      }
    }
    fetchReplaced(replaced, records);
    records.sort(BY_REVISION);
    ready.addAll(records);
  }

  private void fetchReplaced(List<VersionRef> replaced, Collection<StoredRecord> records) {
    if (replaced.isEmpty()) {
      return;
    }
    List<byte[]> keys =
        replaced.stream().map(place -> KeyCodec.histKey(place.key(), place.main())).toList();
    List<byte @Nullable []> rows = reader.engine().multiGet(ColumnFamily.HIST, keys, options);
    for (int i = 0; i < rows.size(); i++) {
      byte[] row = rows.get(i);
      if (row != null && VersionedValue.supersededAt(row) > end) {
        VersionRef place = replaced.get(i);
        records.add(record(place, VersionedValue.fromHist(place.main(), row)));
      }
    }
  }

  private static StoredRecord record(VersionRef place, VersionedValue version) {
    return new StoredRecord(version.mod(), version.sub(), false, version.toKeyValue(place.key()));
  }

  @Override
  public void close() {
    options.close();
  }
}
