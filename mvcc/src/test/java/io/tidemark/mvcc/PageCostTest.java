package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.RevisionBounds;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.mvcc.model.SortTarget;
import io.tidemark.mvcc.rocksdb.RocksDbProbes;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.VersionedValue;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks by RocksDB's own counters that a page costs the keys in its span, and those that were
 * created or deleted since its revision, but never the rest of its range, later overwrites or
 * values that it does not return. The span reaches from the first key of the page to the last, and
 * includes the keys in between that are invisible at its revision.
 *
 * <p>Until RocksDB has dropped them, a page also passes the rows of compacted keys before it.
 */
@Tag("slow")
@Timeout(120)
final class PageCostTest {
  private static final int KEYS = 4_000;
  private static final int HOT_KEY_VERSIONS = 1_500;

  private static final int ABSENT = -1;

  /** Small buckets keep the fixed cost of a count far below that of a range. */
  private static final CountIndexConfig INDEX_CONFIG = new CountIndexConfig(16, 16);

  private static final List<String> ROW_COUNTERS =
      List.of(
          "iter_seek_count",
          "iter_next_count",
          "iter_prev_count",
          "get_from_memtable_count",
          "internal_key_skipped_count",
          "internal_delete_skipped_count",
          "internal_recent_skipped_count");

  // A key costs a few of its versions, and RocksDB counts most rows twice. The cost of a page is
  // mostly that of its count.
  private static final int ROWS_PER_KEY = 25;
  private static final int ROWS_PER_PAGE = 2_000;
  private static final int BYTES_PER_KEY = 500;
  private static final int BYTES_PER_PAGE = 64_000;

  /** The counts of a search read large rows. */
  private static final int BYTES_PER_INVISIBLE_KEY = 4_000;

  /** A scan of values may step onto a row that it does not need before it seeks. */
  private static final int MAX_READS_PER_VALUE = 3;

  /** The keys that cost as much as the searches past any number of invisible ones. */
  private static final int KEYS_PER_SEARCH = 600;

  private static final int DEFAULT_KEYS_PER_SEARCH = 3_000;

  @TempDir Path directory;
  private MvccStore store;
  private boolean tombstonesDropped;
  private int keysPerSearch = KEYS_PER_SEARCH;

  /** For each key that was ever written, the size of its value by revision. */
  private final NavigableMap<Integer, NavigableMap<Long, Integer>> sizes = new TreeMap<>();

  /** The keys at which a change began or ended, next to which a page is most likely to overrun. */
  private final List<Integer> edges = new ArrayList<>();

  private final List<String> history = new ArrayList<>();

  @BeforeEach
  void open() {
    store = MvccStore.open(directory, MvccLimits.defaults(), "pages", INDEX_CONFIG);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void aPageCostsItsSpan(long seed) {
    Random random = new Random(seed);
    put(0, KEYS, 1 + random.nextInt(3), random);
    for (int step = 0; step < 12; step++) {
      change(random);
      try (ReadView view = store.view()) {
        for (int page = 0; page < 25; page++) {
          int start = edges.get(random.nextInt(edges.size())) + random.nextInt(-30, 30);
          int length = random.nextBoolean() ? 2 * KEYS : 1 + random.nextInt(KEYS);
          boolean descending = random.nextBoolean();
          checkPage(
              view,
              descending ? start - length : start,
              descending ? start : start + length,
              randomRevision(view, random),
              1 + random.nextInt(random.nextBoolean() ? 20 : 200),
              descending);
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPageDoesNotPassCompactedKeys(boolean flushed) {
    int keys = 5 * KEYS;
    reopenWithDefaults(); // small buckets would leave many tombstones of their own
    put(0, keys, 1, new Random(1));
    if (flushed) {
      store.flush();
    }
    delete(10, keys - 10);
    if (flushed) {
      store.flush();
    }
    compact(store.revision());
    putRepeatedly(keys);
    checkPagesAtBothEnds(0, keys);

    // RocksDB drops the tombstones, also those that only the lost index of them knew.
    keysPerSearch = 0;
    tombstonesDropped = true;
    awaitNoTombstones(ColumnFamily.HISTORY);
    checkPagesAtBothEnds(10, keys);
    reopenWithDefaults();
    keysPerSearch = 0;
    awaitNoTombstones(ColumnFamily.KEYS);
    checkPagesAtBothEnds(0, keys);
    checkPagesAtBothEnds(10, keys - 5);
  }

  /** RocksDB reconsiders the files of its last level whenever a view is closed. */
  private void awaitNoTombstones(ColumnFamily family) {
    while (RocksDbProbes.tombstones(store.backend(), family) > HOT_KEY_VERSIONS) {
      assertFalse(Thread.interrupted());
      store.view().close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPageDoesNotPassTheInvisibleKeysBeforeIt(boolean deleted) {
    int keys = 25 * KEYS;
    reopenWithDefaults();
    put(keys / 2, keys / 2 + 10, 1, new Random(3));
    long revision = store.revision();
    put(0, keys / 2, 1, new Random(3));
    put(keys / 2 + 10, keys, 1, new Random(3));
    if (deleted) {
      delete(0, keys / 2);
      delete(keys / 2 + 10, keys);
      revision = store.revision();
      put(keys, keys + 1, 1, new Random(3));
    }
    try (ReadView view = store.view()) {
      checkPage(view, 0, keys, revision, 5, false);
      checkPage(view, 0, keys, revision, 20, true);
    }
  }

  @Test
  void aPageDoesNotPassLaterOverwrites() {
    int keys = 5 * KEYS;
    put(0, keys, 1, new Random(2));
    long revision = store.revision();
    put(0, keys, 1, new Random(2));
    store.flush();
    try (ReadView view = store.view()) {
      for (int from : List.of(0, keys / 2, keys - 10)) {
        checkPage(view, from, keys, revision, 5, false);
      }
    }
  }

  /** The history of a lock: each waiter has a new key, and few exist at a time. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void aPageAtARecentRevisionDoesNotPassLongDeletedKeys(long seed) {
    Random random = new Random(seed);
    reopenWithDefaults();
    for (int round = 0; round < 6; round++) {
      put(0, KEYS / 4, 1, random);
    }
    delete(0, KEYS / 4);
    store.flush();
    List<Integer> waiters = new ArrayList<>();
    long start = store.revision();
    for (int step = 0; step < 80; step++) {
      if (waiters.size() > random.nextInt(6)) {
        int key = waiters.remove(random.nextInt(waiters.size()));
        delete(key, key + 1);
      } else {
        int key = random.nextBoolean() ? random.nextInt(KEYS / 4) : step % 2 * (KEYS / 4 - 1);
        put(key, key + 1, 1, random);
        waiters.add(key);
      }
      long revision = Math.max(start, store.revision() - 1 - random.nextInt(8));
      try (ReadView view = store.view()) {
        long rows = checkPage(view, 0, KEYS, revision, 20, random.nextBoolean());
        assertTrue(rows < ROWS_PER_PAGE + KEYS / 4, () -> rows + " rows after " + history);
      }
    }
  }

  private void reopenWithDefaults() {
    store.close();
    store = MvccStore.open(directory, MvccLimits.defaults(), "pages");
    keysPerSearch = DEFAULT_KEYS_PER_SEARCH;
  }

  private void checkPagesAtBothEnds(int from, int end) {
    try (ReadView view = store.view()) {
      for (long revision : List.of(view.compactRevision(), view.revision())) {
        checkPage(view, from, end, revision, 5, false);
        checkPage(view, from, end, revision, 5, true);
      }
    }
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("moreSeeds")
  void aPageCostsItsSpanInManyHistories(long seed) {
    aPageCostsItsSpan(seed);
  }

  static LongStream moreSeeds() {
    return LongStream.range(4, 40);
  }

  /** Most revisions are those of hot keys, so this takes one at which a random key changed. */
  private long randomRevision(ReadView view, Random random) {
    int key = Math.min(random.nextInt(KEYS), sizes.lastKey());
    List<Long> changes = List.copyOf(requireNonNull(sizes.ceilingEntry(key)).getValue().keySet());
    long revision =
        switch (random.nextInt(4)) {
          case 0 -> view.revision();
          case 1 -> random.nextLong(1, view.revision());
          default -> changes.get(random.nextInt(changes.size())) - random.nextInt(2);
        };
    return Math.max(revision, view.compactRevision());
  }

  private void change(Random random) {
    int from = random.nextInt(KEYS);
    int end = Math.min(KEYS, from + 1 + random.nextInt(KEYS));
    switch (random.nextInt(9)) {
      case 0, 1 -> put(from, end, 1 + random.nextInt(2), random);
      case 2, 3 -> delete(from, end);
      case 4, 5 -> putRepeatedly(from);
      case 6, 7 ->
          compact(
              store.revision() - (random.nextBoolean() ? 0 : random.nextLong(store.revision())));
      default -> {
        history.add("flush");
        store.flush();
      }
    }
  }

  private void put(int from, int end, int step, Random random) {
    int[] valueSizes = {10, 600, random.nextInt(4) == 0 ? 8_192 : 10};
    ByteString value = ByteString.copyFrom(new byte[valueSizes[random.nextInt(3)]]);
    int keysPerRevision = 10 + random.nextInt(random.nextInt(4) == 0 ? KEYS : 40);
    for (int first = from; first < end; first += step * keysPerRevision) {
      try (WriteTxn txn = begin()) {
        for (int key = first; key < Math.min(end, first + step * keysPerRevision); key += step) {
          put(txn, key, value);
        }
        txn.finishCommand();
        txn.commit();
      }
    }
    addToHistory("put %d bytes in steps of %d".formatted(value.size(), step), from, end);
  }

  private void put(WriteTxn txn, int key, ByteString value) {
    txn.put(key(key), value, 0);
    sizes.computeIfAbsent(key, first -> new TreeMap<>()).put(txn.revision() + 1, value.size());
  }

  private void putRepeatedly(int key) {
    try (WriteTxn txn = begin()) {
      for (int i = 0; i < HOT_KEY_VERSIONS; i++) {
        put(txn, key, key(i));
        txn.finishCommand();
      }
      txn.commit();
    }
    addToHistory("put repeatedly", key, key + 1);
  }

  private void delete(int from, int end) {
    try (WriteTxn txn = begin()) {
      txn.deleteRange(
          new KeyRange(key(from), key(end)),
          kv -> versions(number(kv.getKey())).put(txn.revision() + 1, ABSENT));
      txn.finishCommand();
      txn.commit();
    }
    addToHistory("delete", from, end);
  }

  private void compact(long revision) {
    if (revision > Math.max(0, store.compactRevision())) {
      history.add("compact at " + revision);
      StoreTestUtils.compact(store, store.applied().index() + 1, revision);
      store.physicalCompaction(revision).join();
    }
  }

  private WriteTxn begin() {
    return store.begin(1, store.applied().index() + 1);
  }

  private void addToHistory(String description, int from, int end) {
    edges.addAll(List.of(from, end));
    history.add(
        "%s [%d, %d) up to revision %d".formatted(description, from, end, store.revision()));
  }

  /** Returns the number of rows that the page has visited. */
  private long checkPage(
      ReadView view, int from, int end, long revision, int limit, boolean descending) {
    NavigableMap<Integer, NavigableMap<Long, Integer>> range = sizes.subMap(from, true, end, false);
    List<Integer> keys = List.copyOf((descending ? range.descendingMap() : range).keySet());
    List<Integer> visible = keys.stream().filter(key -> size(key, revision) != ABSENT).toList();
    List<Integer> page = visible.subList(0, Math.min(limit, visible.size()));
    int first = page.isEmpty() ? 0 : keys.indexOf(page.get(0));
    int last = page.isEmpty() ? -1 : keys.indexOf(page.get(page.size() - 1));
    int after = page.size() < limit ? keys.size() - last - 1 : 0;
    long compacted = keys.subList(0, first).stream().filter(this::mayHaveTombstones).count();
    long outside = Math.min(first, keysPerSearch + compacted) + Math.min(after, keysPerSearch);
    long span = last - first + 1 + outside;
    long deltas = createdOrDeletedSince(revision);
    long maxRows = ROWS_PER_KEY * span + deltas + ROWS_PER_PAGE;

    long superVersion = RocksDbProbes.superVersion(store.backend());
    long[] bytes = new long[2];
    long visitedRows = 0;
    for (boolean keysOnly : List.of(true, false)) {
      RangeQuery query =
          new RangeQuery(
              new KeyRange(key(from), key(end)),
              revision,
              limit,
              descending ? SortOrder.DESCEND : SortOrder.NONE,
              SortTarget.KEY,
              keysOnly,
              false,
              RevisionBounds.NONE);
      List<RangeResult> results = new ArrayList<>();
      Map<String, Long> counters =
          RocksDbProbes.perfCounters(store.backend(), () -> results.add(view.range(query)));
      List<KeyValue> kvs = ReferenceMvccStore.decodeKvs(results.get(0));
      assertEquals(page, kvs.stream().map(kv -> number(kv.getKey())).toList());
      assertEquals(visible.size(), results.get(0).count());

      long rows = sum(counters, ROW_COUNTERS);
      visitedRows = Math.max(visitedRows, rows);
      assertTrue(
          page.size() <= rows && rows <= maxRows,
          () ->
              "%s visits %d rows, of at most %d: %s after %s"
                  .formatted(query, rows, maxRows, counters, history));
      bytes[keysOnly ? 0 : 1] = sum(counters, List.of("iter_read_bytes", "get_read_bytes"));
    }

    if (RocksDbProbes.superVersion(store.backend()) != superVersion) {
      return checkPage(view, from, end, revision, limit, descending); // the two are not comparable
    }

    // Only the page with values reads those that are outside the rows of their keys.
    long values = page.stream().mapToLong(key -> bytesOutsideRow(key, revision)).sum();
    long valueBytes = bytes[1] - bytes[0];
    assertTrue(
        bytes[0]
                <= BYTES_PER_KEY * (span + deltas)
                    + BYTES_PER_INVISIBLE_KEY * (span - page.size())
                    + BYTES_PER_PAGE
            && values <= valueBytes
            && valueBytes <= MAX_READS_PER_VALUE * values,
        () ->
            "%d keys of [%d, %d) at revision %d read %d bytes, and %d more for %d bytes of values, after %s"
                .formatted(
                    page.size(), from, end, revision, bytes[0], valueBytes, values, history));
    return visitedRows;
  }

  /** A small value is in the row of its key until it is superseded. */
  private long bytesOutsideRow(int key, long revision) {
    int size = size(key, revision);
    if (size > VersionedValue.MAX_INLINE_BYTES) {
      return size;
    }
    return versions(key).lastKey() > revision ? VersionedValue.HEADER_BYTES + size : 0;
  }

  private long createdOrDeletedSince(long revision) {
    return sizes.entrySet().stream()
        .mapToLong(key ->
            key.getValue().tailMap(revision, false).entrySet().stream()
                .filter(v -> v.getValue() == ABSENT || size(key.getKey(), v.getKey() - 1) == ABSENT)
                .count())
        .sum();
  }

  private boolean mayHaveTombstones(int key) {
    return !tombstonesDropped && versions(key).headMap(store.compactRevision(), true).size() > 1;
  }

  private NavigableMap<Long, Integer> versions(int key) {
    return requireNonNull(sizes.get(key));
  }

  private int size(int key, long revision) {
    Map.Entry<Long, Integer> version = versions(key).floorEntry(revision);
    return version == null ? ABSENT : version.getValue();
  }

  private static long sum(Map<String, Long> counters, List<String> names) {
    return names.stream().mapToLong(name -> counters.getOrDefault(name, 0L)).sum();
  }

  private static ByteString key(int number) {
    return utf8(Integer.toString(500_000 + number));
  }

  private static int number(ByteString key) {
    return Integer.parseInt(key.toStringUtf8()) - 500_000;
  }
}
