package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.rocksdb.RocksDbProbes;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.VersionedValue;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the edge cases of a write transaction that random histories seldom or never reach. */
class WriteTxnTest {
  private static final ByteString KEY = utf8("k");
  private static final ByteString LARGE_VALUE =
      utf8("v".repeat(VersionedValue.MAX_INLINE_BYTES + 1));

  @TempDir Path directory;
  private MvccStore store;

  @BeforeEach
  void open() {
    store = MvccStore.open(directory, MvccLimits.defaults());
  }

  @AfterEach
  void close() {
    store.close();
  }

  /** Members of different releases must agree on the command at which a transaction is full. */
  @ParameterizedTest
  @CsvSource({"false, 5, true", "false, 6, false", "true, 775, true", "true, 776, false"})
  void isFullExactlyAtItsThreshold(boolean deletes, long thresholdBytes, boolean full) {
    StoreTestUtils.put(store, 1, "k", "12345");
    try (WriteTxn txn = store.begin(1, 2, thresholdBytes)) {
      if (deletes) {
        txn.delete(KEY);
      } else {
        txn.put(KEY, LARGE_VALUE, 0);
      }
      assertEquals(full, txn.isFull());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void historyHasNoValueWhetherOrNotPrevKvIsWatched(boolean watched) {
    store.setPrevKvWatched(() -> watched);
    StoreTestUtils.put(store, 1, "k", "old");
    StoreTestUtils.put(store, 2, "k", "new");
    List<Boolean> copied = new ArrayList<>();
    StoreInspector.forEachRow(
        store,
        ColumnFamily.HISTORY,
        (_, row) -> copied.add(VersionedValue.decodeHistoryRow(row).isValueLoaded()));
    assertEquals(List.of(false), copied);
    try (ReadView view = store.view()) {
      assertEquals(utf8("old"), requireNonNull(view.get(KEY, 2)).getValue());
    }
  }

  /** The index of tombstones takes a deleted range to be empty without scanning it. */
  @ParameterizedTest
  @CsvSource({"k8, false", "k8, true", "'', false", "'', true"})
  void deletedRangeHidesNoOtherKey(String end, boolean putsAgain) {
    KeyRange range = new KeyRange(utf8("k2"), utf8(end.isEmpty() ? "\0" : end));
    List<ByteString> expected = new ArrayList<>();
    try (WriteTxn txn = store.begin(1, 1)) {
      for (int i = 100; i < 1000; i++) {
        ByteString key = utf8("k" + i);
        txn.put(key, KEY, 0);
        if (!range.contains(key) || (putsAgain && i == 700)) {
          expected.add(key);
        }
      }
      txn.finishCommand();
      txn.commit();
    }
    try (WriteTxn txn = store.begin(1, 2)) {
      txn.deleteRange(range, _ -> {});
      txn.finishCommand();
      if (putsAgain) {
        txn.put(utf8("k700"), KEY, 0);
        txn.finishCommand();
      }
      txn.commit();
    }
    List<ByteString> found = new ArrayList<>();
    try (ReadView view = store.view()) {
      view.forEach(KeyRange.ALL, 0, false, kv -> found.add(kv.getKey()));
    }
    assertEquals(expected, found);
  }

  @Test
  void putAfterAReadOfTheValueReadsNothing() {
    store.setPrevKvWatched(() -> false);
    StoreTestUtils.put(store, 1, "k", "old");
    store.setPrevKvWatched(() -> true);
    try (WriteTxn txn = store.begin(1, 2)) {
      assertEquals(utf8("old"), requireNonNull(txn.get(KEY, true)).getValue());
      txn.commit();
    }
    try (WriteTxn txn = store.begin(1, 3)) {
      Map<String, Long> counters =
          RocksDbProbes.perfCounters(store.backend(), () -> txn.put(KEY, LARGE_VALUE, 0));
      assertEquals(0, counters.getOrDefault("get_read_bytes", 0L));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rejectsEveryWriteAfterItHasEnded(boolean committed) {
    WriteTxn txn = store.begin(1, 1);
    if (committed) {
      txn.commit();
    } else {
      txn.close();
    }
    for (Executable write :
        List.<Executable>of(
            () -> txn.put(KEY, KEY, 0),
            () -> txn.delete(KEY),
            () -> txn.deleteRange(KeyRange.ALL, deleted -> {}),
            () -> txn.deleteAttachedKeys(1),
            () -> txn.compact(1),
            () -> txn.tablePut(SystemTable.LEASE, KEY, KEY),
            () -> txn.tableDelete(SystemTable.LEASE, KEY),
            txn::finishCommand,
            txn::commit)) {
      assertEquals(
          "the write transaction is closed",
          assertThrows(IllegalStateException.class, write).getMessage());
    }
  }

  /** Each of five stored keys is kept, replaced or deleted as a range, in every combination. */
  @ParameterizedTest
  @ValueSource(ints = {1, VersionedValue.MAX_INLINE_BYTES + 1, VersionedValue.MAX_COPIED_BYTES + 1})
  void scanReadsTheValuesBetweenItsOwnWrites(int valueBytes) {
    List<String> keys = List.of("p", "q", "r", "s", "t");
    try (WriteTxn txn = store.begin(1, store.applied().index() + 1)) {
      keys.forEach(key -> txn.put(utf8(key), utf8(key.repeat(valueBytes)), 0));
      txn.finishCommand();
      txn.commit();
    }
    List<String> fates = List.of("kept", "replaced", "deleted");
    for (List<String> fate : Lists.cartesianProduct(Collections.nCopies(keys.size(), fates))) {
      List<ByteString> expected = new ArrayList<>();
      List<ByteString> read = new ArrayList<>();
      try (WriteTxn txn = store.begin(1, store.applied().index() + 1)) {
        for (int i = 0; i < keys.size(); i++) {
          ByteString key = utf8(keys.get(i));
          switch (fate.get(i)) {
            case "kept" -> expected.add(utf8(keys.get(i).repeat(valueBytes)));
            case "replaced" -> {
              txn.put(key, key, 0);
              expected.add(key);
            }
            default -> txn.deleteRange(KeyRange.prefix(key), kv -> {});
          }
        }
        txn.forEach(new KeyRange(utf8("p"), utf8("u")), true, kv -> read.add(kv.getValue()));
      }
      assertEquals(expected, read, fate::toString);
    }
  }

  @Test
  void attachedKeysIncludeUncommittedChanges() {
    try (WriteTxn txn = store.begin(1, 1)) {
      List.of("a", "c", "d").forEach(key -> txn.put(utf8(key), KEY, 7));
      txn.finishCommand();
      txn.commit();
    }
    try (WriteTxn txn = store.begin(1, 2)) {
      txn.put(utf8("b"), KEY, 7);
      txn.put(utf8("c"), KEY, 8);
      assertEquals(2, txn.changedAttachments(7));
      List<String> tested = new ArrayList<>();
      assertTrue(txn.allAttachedKeysMatch(7, key -> tested.add(key.toStringUtf8())));
      assertEquals(List.of("a", "b", "d"), tested);
      for (String mismatch : tested) {
        assertFalse(txn.allAttachedKeysMatch(7, key -> !key.equals(utf8(mismatch))), mismatch);
      }
    }
  }

  @Test
  void compactionHandlerReadsTheCompactedHistory() {
    List<String> calls = new ArrayList<>();
    store.setCompactionHandler(
        (view, revision) -> calls.add(revision + " " + StoreTestUtils.valueAt(view, KEY, 2)));
    StoreTestUtils.put(store, 1, "k", "old");
    StoreTestUtils.put(store, 2, "k", "new");
    StoreTestUtils.compact(store, 3, 3);
    assertThrows(IllegalArgumentException.class, () -> StoreTestUtils.compact(store, 4, 3));
    StoreTestUtils.put(store, 4, "k", "newer");
    assertEquals(List.of("3 old"), calls);
    assertEquals(0, store.openViews());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5, 1000})
  void loadsRevisionsThatSpanTransactions(int recordsPerTxn, @TempDir Path other) {
    writeEverySequenceOfChanges();
    try (MvccStore loaded = MvccStore.open(other, MvccLimits.defaults())) {
      load(loaded, recordsPerTxn);
      try (ReadView expected = store.view();
          ReadView actual = loaded.view()) {
        assertEquals(ModelRunner.replay(expected, 2, true), ModelRunner.replay(actual, 2, true));
        for (long revision = 1; revision <= expected.revision(); revision++) {
          assertEquals(
              expected.count(KeyRange.ALL, revision),
              actual.count(KeyRange.ALL, revision),
              "revision " + revision);
        }
      }
      try (WriteTxn txn = loaded.begin(1, 1)) {
        txn.deleteRange(KeyRange.ALL, deleted -> {});
        txn.compact(txn.finishCommand());
        txn.commit();
      }
      loaded.defragment().join();
      assertEquals(0, StoreInspector.rowCount(loaded, ColumnFamily.VALUES));
      ModelRunner.checkNoRowLeaks(loaded);
    }
  }

  /**
   * Writes one revision for each sequence of four puts and deletes of a key, which may or may not
   * exist before. Each revision also creates another key.
   */
  private void writeEverySequenceOfChanges() {
    try (WriteTxn txn = store.begin(1, 1)) {
      for (int sequence = 0; sequence < 1 << 5; sequence++) {
        ByteString key = utf8("k" + sequence);
        for (int step = 0; step < 5; step++) {
          if ((sequence & (1 << step)) == 0) {
            txn.delete(key);
          } else {
            txn.put(key, LARGE_VALUE.concat(utf8("-" + step)), 0);
          }
          if (step == 0) {
            txn.finishCommand();
            txn.put(utf8("a" + sequence), KEY, 0);
          }
        }
        txn.finishCommand();
      }
      txn.commit();
    }
  }

  private void load(MvccStore target, int recordsPerTxn) {
    try (ReadView view = store.view();
        BackupCursor cursor = view.backupCursor(() -> {})) {
      StoredRecord next = cursor.next();
      while (next != null) {
        List<StoredRecord> records = new ArrayList<>();
        for (; next != null && records.size() < recordsPerTxn; next = cursor.next()) {
          records.add(next);
        }
        try (WriteTxn txn = target.beginLoad()) {
          txn.load(records);
          txn.commit();
        }
      }
    }
  }
}
