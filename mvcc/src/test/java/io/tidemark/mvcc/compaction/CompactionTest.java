package io.tidemark.mvcc.compaction;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static io.tidemark.mvcc.StoreTestUtils.compact;
import static io.tidemark.mvcc.StoreTestUtils.history;
import static io.tidemark.mvcc.StoreTestUtils.put;
import static io.tidemark.mvcc.StoreTestUtils.valueAt;
import static io.tidemark.mvcc.StoreTestUtils.withCompactionThresholds;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.ModelRunner;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.StoreInspector;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.CompactedException;
import io.tidemark.mvcc.model.FutureRevisionException;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.CompactRangeOptions;

/** Tests which rows compaction removes and retains, including across restarts. */
@Tag("slow")
class CompactionTest {
  @TempDir Path directory;

  /**
   * The current revision must not decrease when its last changes are compacted tombstones (etcd
   * issue 17780).
   */
  @Test
  void etcd17780RevisionNeverFalls() throws Exception {
    try (MvccStore store = open()) {
      put(store, 1, "a", "1");
      put(store, 2, "b", "1");
      try (WriteTxn txn = store.begin(1, 3)) {
        txn.deleteRange(KeyRange.ALL, kv -> {});
        assertEquals(4, txn.finishCommand());
        txn.compact(4);
        txn.finishCommand();
        txn.commit();
      }
      store.physicalCompaction(4).get(60, TimeUnit.SECONDS);
      store.flush();
      store.closeWithoutFlush();
    }
    try (MvccStore store = open()) {
      assertEquals(4, store.revision());
      assertEquals(4, store.compactRevision());
      put(store, 4, "c", "1");
      assertEquals(5, store.revision());
      compact(store, 5, 5);
      store.physicalCompaction(5).get(60, TimeUnit.SECONDS);
      assertEquals(1, remainingEvents(store).size());
    }
    try (MvccStore store = open()) {
      assertEquals(5, store.revision());
      assertEquals(5, store.compactRevision());
    }
  }

  /** etcd 3.7 keeps only the tombstone here, and crashes on the next read of the key. */
  @Test
  void aKeyDeletedAndPutAgainInTheCompactRevisionSurvives() throws Exception {
    try (MvccStore store = open()) {
      put(store, 1, "a", "1");
      try (WriteTxn txn = store.begin(1, 2)) {
        txn.deleteRange(KeyRange.ALL, kv -> {});
        txn.put(utf8("a"), utf8("2"), 0);
        assertEquals(3, txn.finishCommand());
        txn.commit();
      }
      put(store, 3, "a", "3");
      compact(store, 4, 3);
      store.physicalCompaction(3).get(60, TimeUnit.SECONDS);
      try (ReadView view = store.view()) {
        assertEquals("2", valueAt(view, utf8("a"), 3));
        assertEquals("3", valueAt(view, utf8("a"), 4));
      }
    }
  }

  /**
   * The first batch scans the first put of "a"; the second scans the key's last put in that
   * revision and the put that supersedes it.
   */
  @Test
  void revisionSplitAcrossBatchesLeavesNoStaleRows() throws Exception {
    try (MvccStore store =
        MvccStore.open(directory, withCompactionThresholds(MvccLimits.defaults(), 3, 1))) {
      try (WriteTxn txn = store.begin(1, 1)) {
        for (String key : List.of("a", "b", "c", "a")) {
          txn.put(utf8(key), utf8(""), 0);
        }
        txn.finishCommand();
        txn.commit();
      }
      put(store, 2, "a", "1");
      compact(store, 3, 3);
      store.physicalCompaction(3).get(60, TimeUnit.SECONDS);
      assertEquals(
          List.of(
              "000000000000000200000001", "000000000000000200000002", "000000000000000300000000"),
          remainingEvents(store).stream().map(row -> row.substring(0, row.indexOf('='))).toList());
    }
  }

  @Test
  void closingInterruptsThePauseBetweenBatchesAndOpeningResumes() throws Exception {
    MvccLimits slow = MvccLimits.defaults().withCompactionBatches(1, Duration.ofHours(1));
    BlockingQueue<Boolean> batches = new ArrayBlockingQueue<>(10);
    CompactionListener listener =
        new CompactionListener() {
          @Override
          public void afterBatch(boolean last) {
            batches.add(last);
          }
        };
    try (MvccStore store = MvccStore.open(directory, slow, "test", listener)) {
      assertFalse(store.resumedCompaction());
      for (int index = 1; index <= 3; index++) {
        put(store, index, "k", "v");
      }
      compact(store, 4, 4);
      assertEquals(false, batches.poll(60, TimeUnit.SECONDS));
    }
    assertEquals(List.of(), List.copyOf(batches));

    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults(), "test", listener)) {
      assertTrue(store.resumedCompaction());
      store.physicalCompaction(4).get(60, TimeUnit.SECONDS);
      assertEquals(List.of(true), List.copyOf(batches));
      assertEquals(1, remainingEvents(store).size());
    }
  }

  /**
   * A tombstone at the compact revision survives physical compaction and a restart (etcd issues
   * 18089 and 19179).
   */
  @Test
  void etcd18089And19179DeletionAtTheCompactRevisionStays() throws Exception {
    List<RevisionBatch> expected;
    try (MvccStore store = open()) {
      put(store, 1, "k", "1");
      try (WriteTxn txn = store.begin(1, 2)) {
        txn.deleteRange(KeyRange.ALL, kv -> {});
        txn.finishCommand();
        txn.commit();
      }
      put(store, 3, "other", "1");
      compact(store, 4, 3);
      store.physicalCompaction(3).get(60, TimeUnit.SECONDS);
      try (ReadView view = store.view()) {
        expected = ModelRunner.replay(view, 3, true);
        assertThrows(CompactedException.class, () -> history(view, 2, false));
      }
    }
    KeyValue deletion = KeyValue.newBuilder().setKey(utf8("k")).setModRevision(3).build();
    assertEquals(List.of(new Change(true, deletion, null)), expected.get(0).changes());
    try (MvccStore store = open();
        ReadView view = store.view()) {
      assertEquals(expected, ModelRunner.replay(view, 3, true));
    }
  }

  @Test
  void rejectsCompactedAndFutureReads() {
    try (MvccStore store = open()) {
      put(store, 1, "a", "1");
      put(store, 2, "a", "2");
      try (WriteTxn discarded = store.begin(1, 3)) {
        discarded.compact(3);
        discarded.put(utf8("a"), utf8("3"), 0);
        discarded.finishCommand();
      }
      assertEquals(3, store.revision());
      assertEquals(-1, store.compactRevision());

      compact(store, 3, 3);
      try (ReadView view = store.view()) {
        CompactedException compacted =
            assertThrows(
                CompactedException.class, () -> view.range(RangeQuery.of(KeyRange.ALL, 2)));
        assertEquals(
            "revision 2 has been compacted; the compact revision is 3", compacted.getMessage());
        FutureRevisionException future =
            assertThrows(
                FutureRevisionException.class, () -> view.range(RangeQuery.of(KeyRange.ALL, 4)));
        assertEquals(
            "revision 4 is a future revision; the current revision is 3", future.getMessage());
      }
    }
  }

  @Test
  void manyVersionsOfOneKeyAreRemoved() throws Exception {
    ByteString hot = utf8("hot");
    try (MvccStore store = open()) {
      put(store, 1, "ho", "kept");
      put(store, 2, "hot\0", "kept");
      try (WriteTxn txn = store.begin(1, 3)) {
        for (int i = 0; i < 500; i++) {
          txn.put(hot, utf8("v" + i), 0);
          txn.finishCommand();
        }
        txn.commit();
      }
      assertEquals(499, StoreInspector.rowCount(store, ColumnFamily.HISTORY));
      try (ReadView view = store.view()) {
        assertEquals("v250", valueAt(view, hot, 254));
        assertEquals(3, view.count(KeyRange.ALL, 254));
      }
      compact(store, 4, 400);
      store.physicalCompaction(400).get(60, TimeUnit.SECONDS);
      assertEquals(103, StoreInspector.rowCount(store, ColumnFamily.HISTORY));
      assertEquals(2 + 104, remainingEvents(store).size());
      assertEquals(StoreInspector.accountedBytes(store), store.logicalBytes() - 16 * 1024);
      try (ReadView view = store.view()) {
        assertEquals("v396", valueAt(view, hot, 400));
        assertEquals("v499", valueAt(view, hot, 0));
      }
    }
  }

  @Test
  void olderViewKeepsItsHistoryAcrossCompaction() throws Exception {
    MvccLimits limits = withCompactionThresholds(MvccLimits.defaults(), 10, 1);
    try (MvccStore store = MvccStore.open(directory.resolve("db"), limits)) {
      for (int i = 1; i <= 100; i++) {
        put(store, i, "k" + i % 3, "value " + i);
      }
      try (ReadView older = store.view()) {
        List<RevisionBatch> expected = ModelRunner.replay(older, 2, true);
        assertEquals(100, expected.size());
        compact(store, 101, 101);
        store.physicalCompaction(101).get(60, TimeUnit.SECONDS);
        store.flush();
        assertEquals(expected, ModelRunner.replay(older, 2, true));
        assertEquals("value 3", valueAt(older, utf8("k0"), 5));
        try (ReadView newer = store.view()) {
          assertEquals(1, ModelRunner.replay(newer, 101, true).size());
        }
      }
    }
  }

  /**
   * A few copies of the values would exceed the test's heap, so deletion and compaction must buffer
   * only some of them.
   */
  @Tag("large")
  @Test
  void compactsLargeRangeDeleteInBoundedMemory() throws Exception {
    ByteString value = ByteString.copyFrom(new byte[3 * 512 * 1024]);
    try (MvccStore store = open()) {
      for (int i = 1; i <= 200; i++) {
        try (WriteTxn txn = store.begin(1, i)) {
          txn.put(utf8("k" + i), value, 0);
          txn.finishCommand();
          txn.commit();
        }
      }
      compact(store, 201, 201);
      store.physicalCompaction(201).get(60, TimeUnit.SECONDS);
      assertEquals(200, StoreInspector.rowCount(store, ColumnFamily.KEYS));
      try (WriteTxn txn = store.begin(1, 202)) {
        assertEquals(200, txn.deleteRange(KeyRange.ALL, kv -> {}));
        txn.finishCommand();
        txn.commit();
      }
      compact(store, 203, 202);
      store.physicalCompaction(202).get(60, TimeUnit.SECONDS);
      assertEquals(0, StoreInspector.rowCount(store, ColumnFamily.KEYS));
      assertEquals(0, StoreInspector.rowCount(store, ColumnFamily.HISTORY));
    }
  }

  /** A small value that is superseded is in both {@code events} and {@code history}. */
  @Test
  @Timeout(30)
  void reclaimsDiskSpaceOfSmallValues() throws Exception {
    MvccLimits limits = withCompactionThresholds(MvccLimits.defaults(), 1000, 1 << 20);
    Path db = directory.resolve("db");
    byte[] value = new byte[500];
    Random random = new Random(1);
    try (MvccStore store = MvccStore.open(db, limits)) {
      for (int i = 1; i <= 40; i++) {
        try (WriteTxn txn = store.begin(1, i)) {
          for (int n = 0; n < 200; n++) {
            random.nextBytes(value);
            txn.put(utf8("k" + n), ByteString.copyFrom(value), 0);
          }
          txn.finishCommand();
          txn.commit();
        }
      }
      store.flush();
      assertEquals(40 * 200 * 500, sstBytes(db), 1_000_000, "a past value is stored once");
      compact(store, 41, 41);
      awaitSstBytesAtMost(db, 500_000);
    }
  }

  /** Ten keys of 100 kB are overwritten three times; only the last versions survive compaction. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Timeout(30)
  void storesLargeValuesOnceAndCollectsThem(boolean byDefragment) throws Exception {
    MvccLimits limits =
        withCompactionThresholds(MvccLimits.defaults(), 7, byDefragment ? 1L << 30 : 1 << 20);
    Path db = directory.resolve("db");
    byte[] value = new byte[100_000];
    try (MvccStore store = MvccStore.open(db, limits)) {
      for (int i = 1; i <= 40; i++) {
        new Random(i).nextBytes(value);
        putBytes(store, i, "k" + i % 10, value);
      }
      store.flush();
      assertEquals(40, sstBytes(db) / value.length);
      compact(store, 41, 41);
      store.physicalCompaction(41).join();
    }
    // The list of garbage survives a restart.
    try (MvccStore store = MvccStore.open(db, limits)) {
      if (byDefragment) {
        store.defragment().join();
      } else {
        put(store, 42, "other", "");
        compact(store, 43, 42);
      }
      awaitSstBytesAtMost(db, 11L * value.length - 1);
      try (ReadView view = store.view()) {
        assertEquals(
            ByteString.copyFrom(value), requireNonNull(view.get(utf8("k0"), 0)).getValue());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Timeout(30)
  void collectsLargeValuesWhenAnOlderViewIsClosed(boolean mergedMeanwhile) throws Exception {
    Path db = directory.resolve("db");
    byte[] value = new byte[100_000];
    new Random(1).nextBytes(value);
    try (MvccStore store = MvccStore.open(db, MvccLimits.defaults());
        CompactRangeOptions options = new CompactRangeOptions()) {
      for (int i = 1; i <= 10; i++) {
        putBytes(store, i, "k", value);
      }
      try (ReadView view = store.view()) {
        compact(store, 11, 11);
        store.defragment().join();
        store.flush();
        if (mergedMeanwhile) {
          StoreInspector.backend(store).compactRange(ColumnFamily.EVENTS, null, null, options);
        }
        assertEquals(ByteString.copyFrom(value), requireNonNull(view.get(utf8("k"), 2)).getValue());
      }
      awaitSstBytesAtMost(db, 2L * value.length - 1);
    }
  }

  /**
   * Releasing a snapshot is what makes RocksDB look for files whose sequence numbers it can clear.
   */
  @Test
  void doesNotRewriteFilesOfLiveValues() throws Exception {
    Path db = directory.resolve("db");
    byte[] value = new byte[100_000];
    new Random(1).nextBytes(value);
    try (MvccStore store = MvccStore.open(db, MvccLimits.defaults());
        CompactRangeOptions options =
            new CompactRangeOptions().setExclusiveManualCompaction(true)) {
      putBytes(store, 1, "k", value);
      StoreInspector.backend(store).compactRange(ColumnFamily.EVENTS, null, null, options);
      File[] files =
          requireNonNull(
              db.toFile()
                  .listFiles(
                      file -> file.getName().endsWith(".sst") && file.length() > value.length));
      assertEquals(1, files.length);
      put(store, 2, "other", "");
      store.view().close();
      // An exclusive compaction waits for those that are scheduled.
      StoreInspector.backend(store).compactRange(ColumnFamily.KEYS, null, null, options);
      assertTrue(files[0].exists());
    }
  }

  private static void putBytes(MvccStore store, long index, String key, byte[] value) {
    try (WriteTxn txn = store.begin(1, index)) {
      txn.put(utf8(key), ByteString.copyFrom(value), 0);
      txn.finishCommand();
      txn.commit();
    }
  }

  /**
   * 300 MB of files are rewritten in several parts, each of which holds live values and garbage.
   */
  @Test
  @Tag("long")
  @Timeout(120)
  void collectsLargeValuesInParts() throws Exception {
    Path db = directory.resolve("db");
    byte[] value = new byte[1_000_000];
    try (MvccStore store =
        MvccStore.open(db, withCompactionThresholds(MvccLimits.defaults(), 7, 1L << 30))) {
      for (int i = 1; i <= 300; i++) {
        new Random(i).nextBytes(value);
        putBytes(store, i, i % 3 == 0 ? "k" + i : "overwritten", value);
      }
      compact(store, 301, 301);
      store.physicalCompaction(301).join();
      store.defragment().join();
      awaitSstBytesAtMost(db, 102L * value.length - 1);
      try (ReadView view = store.view()) {
        for (int i = 3; i <= 300; i += 3) {
          new Random(i).nextBytes(value);
          assertEquals(
              ByteString.copyFrom(value), requireNonNull(view.get(utf8("k" + i), 0)).getValue());
        }
      }
    }
  }

  /** The size can only fall when RocksDB deletes a file. */
  private static void awaitSstBytesAtMost(Path directory, long bytes)
      throws IOException, InterruptedException {
    try (WatchService deletions = directory.getFileSystem().newWatchService()) {
      directory.register(deletions, StandardWatchEventKinds.ENTRY_DELETE);
      while (sstBytes(directory) > bytes) {
        WatchKey signal = deletions.take();
        signal.pollEvents();
        signal.reset();
      }
    }
  }

  private static long sstBytes(Path directory) throws IOException {
    try (DirectoryStream<Path> sstFiles = Files.newDirectoryStream(directory, "*.sst")) {
      long bytes = 0;
      for (Path sstFile : sstFiles) {
        bytes += sstFile.toFile().length(); // The length is 0 if the file was just deleted.
      }
      return bytes;
    }
  }

  @Test
  void logicalSizeMatchesStoredRows() throws Exception {
    try (MvccStore store = open()) {
      long last = store.logicalBytes();
      for (int i = 1; i <= 20; i++) {
        put(store, i, "k" + i % 5, "value " + i);
        assertTrue(store.logicalBytes() > last);
        last = store.logicalBytes();
        assertEquals(StoreInspector.accountedBytes(store), last - 16 * 1024);
      }
      compact(store, 21, 21);
      store.physicalCompaction(21).get(60, TimeUnit.SECONDS);
      assertTrue(store.logicalBytes() < last);
      assertEquals(StoreInspector.accountedBytes(store), store.logicalBytes() - 16 * 1024);
    }
  }

  /** Deletes the compacted rows of {@code events}, and returns the others. */
  private static List<String> remainingEvents(MvccStore store) {
    store.defragment().join();
    return StoreInspector.hexRows(store, ColumnFamily.EVENTS);
  }

  private MvccStore open() {
    return MvccStore.open(directory.resolve("db"), MvccLimits.defaults());
  }
}
