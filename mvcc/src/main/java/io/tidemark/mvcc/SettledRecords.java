package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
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
final class SettledRecords implements AutoCloseable {
  private static final int FIND_ROWS = 64;

  /** So few that they may all be as large as a value can be. */
  private static final int FETCH_ROWS = 8;

  private static final Comparator<StoredRecord> BY_REVISION =
      Comparator.comparingLong(StoredRecord::main).thenComparingInt(StoredRecord::sub);

  private static final Comparator<Place> PLACE_ORDER =
      Comparator.comparingLong(Place::main).thenComparing(Place::key, KeyOrder::compare);

  private record Place(long main, ByteString key) {}

  private final StoreReader reader;
  private final ReadOptions options;
  private final long end;

  /** First revision with rows of {@code rev} that physical compaction hasn't passed. */
  private final long unswept;

  private final Runnable pause;

  /** Found, not fetched yet. */
  private final ArrayDeque<Place> places = new ArrayDeque<>();

  private final ArrayDeque<StoredRecord> ready = new ArrayDeque<>();

  /** All that is older was found. */
  private long from;

  SettledRecords(StoreReader reader, Runnable pause) {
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
      byte[] sweep = reader.engine().get(Family.META, SweepState.key(), options);
      return sweep == null ? 0 : SweepState.decode(sweep).main();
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
  private Set<Place> find() {
    boolean swept = from < unswept;
    long stop = swept ? unswept : end;
    Set<Place> found = new TreeSet<>(PLACE_ORDER);
    try (Scan scan = scan(swept ? Family.SETTLED : Family.REV, stop)) {
      for (; scan.valid(); scan.next()) {
        byte[] row = scan.key();
        long main = KeyLayout.main(row);
        if (found.size() >= FIND_ROWS && main >= from) {
          return found;
        }
        ByteString key = swept ? KeyLayout.settledUserKey(row) : RevRow.copyOfKey(scan.value());
        found.add(new Place(main, key));
        from = main + 1;
      }
    }
    from = stop;
    return found;
  }

  /** Whole revisions, since only the records know their place inside one. */
  private List<Place> take() {
    List<Place> taken = new ArrayList<>(FETCH_ROWS);
    long last = 0;
    while (!places.isEmpty() && (taken.size() < FETCH_ROWS || places.element().main() == last)) {
      Place place = places.remove();
      taken.add(place);
      last = place.main();
    }
    return taken;
  }

  private Scan scan(Family family, long stop) {
    byte[] start = KeyLayout.fromMain(from);
    return reader.engine().scan(family, reader.snapshot(), start, KeyLayout.fromMain(stop), false);
  }

  private void fetch(List<Place> taken) {
    if (taken.isEmpty()) {
      return;
    }
    List<StoredRecord> records = new ArrayList<>(taken.size());
    List<Place> replaced = new ArrayList<>();
    List<byte[]> keys = taken.stream().map(place -> place.key().toByteArray()).toList();
    List<byte @Nullable []> newest = reader.engine().multiGet(Family.CUR, keys, options);
    int at = 0;
    for (Place place : taken) {
      byte[] row = newest.get(at++);
      if (row == null || BigEndian.getLong(row, 0) != place.main()) {
        replaced.add(place);
      } else {
        records.add(record(place, Version.fromCur(row)));
      }
    }
    fetchReplaced(replaced, records);
    records.sort(BY_REVISION);
    ready.addAll(records);
  }

  private void fetchReplaced(List<Place> replaced, Collection<StoredRecord> records) {
    if (replaced.isEmpty()) {
      return;
    }
    List<byte[]> keys =
        replaced.stream().map(place -> KeyLayout.histKey(place.key(), place.main())).toList();
    List<byte @Nullable []> rows = reader.engine().multiGet(Family.HIST, keys, options);
    for (int i = 0; i < rows.size(); i++) {
      byte[] row = rows.get(i);
      if (row != null && Version.supersededAt(row) > end) {
        Place place = replaced.get(i);
        records.add(record(place, Version.fromHist(place.main(), row)));
      }
    }
  }

  private static StoredRecord record(Place place, Version version) {
    return new StoredRecord(version.mod(), version.sub(), false, version.toKeyValue(place.key()));
  }

  @Override
  public void close() {
    options.close();
  }
}
