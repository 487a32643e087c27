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
 * Checks by RocksDB's own counters that a page costs the keys in its span, plus a logarithm, and
 * never the rest of its range or values that it does not return. The span reaches from the start of
 * the range to the last key of the page, and includes the keys that are invisible at its revision.
 */
@Tag("slow")
@Timeout(120)
final class PageCostTest {
  private static final int KEYS = 4_000;
  private static final int HOT_KEY_VERSIONS = 1_500;

  /** A bucket of the count index keeps the keys that one entry creates until the next splits it. */
  private static final int MAX_KEYS_PER_ENTRY = 50;

  private static final int ABSENT = -1;

  /** Small buckets and rollups keep the fixed cost of a count far below that of a range. */
  private static final CountIndexConfig INDEX_CONFIG = new CountIndexConfig(16, 16, 4, 4, 4);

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
  private static final int ROWS_PER_PAGE = 1_500;
  private static final int BYTES_PER_KEY = 500;
  private static final int BYTES_PER_PAGE = 64_000;

  /** A scan of values may step onto a row that it does not need before it seeks. */
  private static final int MAX_READS_PER_VALUE = 3;

  /** A page that is not full passes this many invisible keys before it counts the rest. */
  private static final int MAX_KEYS_AFTER_LAST_PAGE = 512;

  @TempDir Path directory;
  private MvccStore store;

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
  void aPageCostsItsSpan(long seed) throws InterruptedException {
    Random random = new Random(seed);
    put(0, KEYS, 1 + random.nextInt(3), random);
    for (int step = 0; step < 12; step++) {
      change(random);
      store.rollupBuilder().awaitBuilt(store.revision());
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

  @Test
  void aPageDoesNotPassTheCompactedKeysBeyondIt() throws InterruptedException {
    int keys = 3 * KEYS;
    reopen(CountIndexConfig.DEFAULT); // small buckets would leave many tombstones of their own
    put(0, keys, 1, new Random(1));
    store.flush();
    delete(10, keys - 10);
    compact(store.revision());
    putRepeatedly(keys);
    checkPagesAtBothEnds(keys);

    // The index of tombstones is lost, and RocksDB drops them instead.
    reopen(CountIndexConfig.DEFAULT);
    while (RocksDbProbes.tombstones(store.backend(), ColumnFamily.KEYS) > 0) {
      assertFalse(Thread.interrupted());
      Thread.yield();
    }
    checkPagesAtBothEnds(keys);
  }

  @Test
  void aPageDoesNotCountAllKeysOfALaterDeletion() throws InterruptedException {
    int keys = 25 * KEYS;
    reopen(CountIndexConfig.DEFAULT);
    put(0, keys, 1, new Random(2));
    store.rollupBuilder().awaitBuilt(store.revision());
    delete(0, keys);
    store.flush();
    try (ReadView view = store.view()) {
      for (int from : List.of(0, keys / 2, keys - 10)) {
        checkPage(view, from, keys, view.revision() - 1, 5, false);
      }
    }
  }

  private void reopen(CountIndexConfig indexConfig) {
    store.close();
    store = MvccStore.open(directory, MvccLimits.defaults(), "pages", indexConfig);
  }

  private void checkPagesAtBothEnds(int keys) throws InterruptedException {
    store.rollupBuilder().awaitBuilt(store.revision());
    try (ReadView view = store.view()) {
      for (long revision : List.of(view.compactRevision(), view.revision())) {
        checkPage(view, 0, keys, revision, 5, false);
        checkPage(view, 0, keys, revision, 5, true);
      }
    }
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("moreSeeds")
  void aPageCostsItsSpanInManyHistories(long seed) throws InterruptedException {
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
    int keysPerRevision = 10 + random.nextInt(MAX_KEYS_PER_ENTRY - 10);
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

  private void checkPage(
      ReadView view, int from, int end, long revision, int limit, boolean descending) {
    NavigableMap<Integer, NavigableMap<Long, Integer>> range = sizes.subMap(from, true, end, false);
    List<Integer> keys = List.copyOf((descending ? range.descendingMap() : range).keySet());
    List<Integer> visible = keys.stream().filter(key -> size(key, revision) != ABSENT).toList();
    List<Integer> page = visible.subList(0, Math.min(limit, visible.size()));
    int span = page.isEmpty() ? 0 : keys.indexOf(page.get(page.size() - 1)) + 1;
    if (page.size() < limit) {
      span = Math.min(keys.size(), span + MAX_KEYS_AFTER_LAST_PAGE);
    }
    long maxRows = ROWS_PER_KEY * (long) span + ROWS_PER_PAGE;

    long[] bytes = new long[2];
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
      assertTrue(
          page.size() <= rows && rows <= maxRows,
          () ->
              "%s visits %d rows, of at most %d: %s after %s"
                  .formatted(query, rows, maxRows, counters, history));
      bytes[keysOnly ? 0 : 1] = sum(counters, List.of("iter_read_bytes", "get_read_bytes"));
    }

    // Only the page with values reads those that are outside the rows of their keys.
    long values =
        page.stream()
            .mapToLong(key -> size(key, revision))
            .filter(size -> size > VersionedValue.MAX_INLINE_BYTES)
            .sum();
    long valueBytes = bytes[1] - bytes[0];
    assertTrue(
        bytes[0] <= (long) BYTES_PER_KEY * span + BYTES_PER_PAGE
            && values <= valueBytes
            && valueBytes <= MAX_READS_PER_VALUE * values,
        () ->
            "%d keys of [%d, %d) at revision %d read %d bytes, and %d more for %d bytes of values, after %s"
                .formatted(
                    page.size(), from, end, revision, bytes[0], valueBytes, values, history));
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
