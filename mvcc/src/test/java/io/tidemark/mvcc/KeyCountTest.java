package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.count.CountKeyCodec;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests counts over thousands of keys with the production index configuration. The model test
 * covers the other cases.
 */
class KeyCountTest {
  private static final long SEED = Long.getLong("counts.seed", 1);

  @TempDir Path directory;
  private final Random random = new Random(SEED);
  private final NavigableSet<ByteString> keys = sortedSet();
  private final NavigableMap<Long, NavigableSet<ByteString>> keysByRevision = new TreeMap<>();

  @SuppressWarnings("NullAway.Init") // Each test opens and reopens the store.
  private MvccStore store;

  private long index;

  private int rangesPerRevision = 30;

  @Test
  void countsMatchASortedSet() throws Exception {
    rangesPerRevision = 2;
    checkRandomHistory(40, 4);
  }

  @Test
  void heldRevisionsAreCountedAfterTheirCompaction() {
    open();
    int keys = 1280;
    try (CompactionHold hold = store.holdCompaction();
        WriteTxn txn = store.begin(1, 1)) {
      for (int key = 0; key < keys; key++) {
        txn.put(ByteString.copyFromUtf8("k" + key), ByteString.EMPTY, 0);
        txn.finishCommand();
      }
      txn.compact(txn.revision());
      txn.commit();
      try (ReadView view = store.view(hold)) {
        for (int revision = 1; revision <= keys; revision++) {
          assertEquals(revision - 1, view.count(KeyRange.ALL, revision));
        }
      }
    }
  }

  @Tag("large")
  @Test
  void countsMatchASortedSetOverALongHistory() throws Exception {
    checkRandomHistory(40, 40);
  }

  /** The first round must create enough keys to split a bucket. */
  private void checkRandomHistory(int firstRoundEntries, int laterRoundEntries) throws Exception {
    open();
    for (int round = 0; round < 6; round++) {
      for (int i = 0; i < (round == 0 ? firstRoundEntries : laterRoundEntries); i++) {
        applyRandomEntry(round);
        if (i % 8 == 0) {
          keysByRevision.put(store.revision(), copy());
        }
      }
      check();
      assertTrue(CountIndexChecker.check(store) > 1);
      if (round == 1) {
        reopen();
      } else if (round == 3) {
        compact();
      } else if (round == 4) {

        store.flush();
        store.closeWithoutFlush();
        open();
      }
    }
    check();
    deleteAll();
    keysByRevision.put(store.revision(), copy());
    check();
    assertEquals(1, CountIndexChecker.check(store));
    store.close();
  }

  @Tag("large")
  @Test
  void aRevisionMayHoldVeryManyKeys() throws Exception {
    open();
    try (WriteTxn batch = store.begin(1, ++index)) {
      for (int i = 0; i < 70_000; i++) {
        ByteString key = key(i);
        batch.put(key, ByteString.EMPTY, 0);
        keys.add(key);
      }
      batch.finishCommand();
      batch.commit();
    }
    keysByRevision.put(store.revision(), copy());
    put("b".repeat(20_000), "c");
    for (int i = 0; i < 130; i++) {
      put("single " + i % 10);
    }
    keysByRevision.put(store.revision(), copy());
    check();
    deleteAll();
    for (int i = 0; i < 130; i++) {
      put("later " + i);
    }
    check();
    CountIndexChecker.check(store);
    store.close();
  }

  private void open() {
    store = MvccStore.open(directory.resolve("db"), MvccLimits.defaults());
  }

  private void reopen() {
    store.close();
    open();
  }

  /**
   * Puts random keys in even rounds and ascending keys in odd rounds, mixed with single and range
   * deletions.
   */
  private void applyRandomEntry(int round) {
    try (WriteTxn batch = store.begin(1, ++index)) {
      for (int i = 0; i < 64; i++) {
        int number =
            round % 2 == 0 ? random.nextInt(40_000) : 100_000 * round + (int) index * 64 + i;
        ByteString key = key(number);
        int roll = random.nextInt(10);
        if (roll == 0) {
          KeyRange range = new KeyRange(key, key(number + random.nextInt(200)));
          batch.deleteRange(range, kv -> {});
          keys.subSet(range.key(), range.rangeEnd()).clear();
        } else if (roll < 3 && !keys.isEmpty()) {
          ByteString existingKey = keys.ceiling(key) == null ? keys.first() : keys.ceiling(key);
          batch.deleteRange(KeyRange.single(existingKey), kv -> {});
          keys.remove(existingKey);
        } else {
          batch.put(key, ByteString.EMPTY, 0);
          keys.add(key);
        }
        if (i % 3 != 0) {
          batch.finishCommand();
        }
      }
      batch.finishCommand();
      batch.commit();
    }
  }

  private void put(String... names) {
    try (WriteTxn batch = store.begin(1, ++index)) {
      for (String name : names) {
        batch.put(utf8(name), ByteString.EMPTY, 0);
        keys.add(utf8(name));
      }
      batch.finishCommand();
      batch.commit();
    }
  }

  private void deleteAll() {
    try (WriteTxn batch = store.begin(1, ++index)) {
      batch.deleteRange(KeyRange.ALL, kv -> {});
      batch.finishCommand();
      batch.commit();
    }
    keys.clear();
  }

  private void compact() throws Exception {
    long at = new ArrayList<>(keysByRevision.keySet()).get(keysByRevision.size() / 2);
    StoreTestUtils.compact(store, ++index, at);
    store.physicalCompaction(at).get(60, TimeUnit.SECONDS);
    keysByRevision.headMap(at, false).clear();
    try (RowIterator deltas =
        store
            .backend()
            .newIterator(
                ColumnFamily.COUNT,
                null,
                CountKeyCodec.deltasAfter(0),
                CountKeyCodec.deltasAfter(at),
                false)) {
      assertEquals(false, deltas.isValid());
    }
  }

  private void check() {
    keysByRevision.put(store.revision(), copy());
    try (ReadView view = store.view()) {
      keysByRevision.forEach((at, keysAtRevision) -> {
        assertEquals(keysAtRevision.size(), view.count(KeyRange.ALL, at), () -> "seed " + SEED);
        for (int i = 0; i < rangesPerRevision; i++) {
          check(view, at, keysAtRevision);
        }
      });
    }
  }

  private void check(ReadView view, long at, NavigableSet<ByteString> keysAtRevision) {
    List<ByteString> bounds = new ArrayList<>(List.of(randomKey(), randomKey()));
    bounds.sort(ByteString.unsignedLexicographicalComparator());
    KeyRange range =
        random.nextInt(5) == 0
            ? KeyRange.from(bounds.get(0))
            : new KeyRange(bounds.get(0), bounds.get(1));
    int expected =
        range.isUnbounded()
            ? keysAtRevision.tailSet(range.key(), true).size()
            : keysAtRevision.subSet(range.key(), true, range.rangeEnd(), false).size();
    if (!range.isSingle()) {
      assertEquals(expected, view.count(range, at), () -> range + " at " + at + ", seed " + SEED);
    }
  }

  private ByteString randomKey() {
    ByteString key = key(random.nextInt(700_000));
    ByteString present = keys.floor(key);
    return present == null || random.nextBoolean() ? key : present;
  }

  private static ByteString key(int number) {
    return utf8("/registry/pods/%07d".formatted(number));
  }

  private NavigableSet<ByteString> copy() {
    NavigableSet<ByteString> copy = sortedSet();
    copy.addAll(keys);
    return copy;
  }

  private static NavigableSet<ByteString> sortedSet() {
    return new TreeSet<>(ByteString.unsignedLexicographicalComparator());
  }
}
