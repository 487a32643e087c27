package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static io.tidemark.mvcc.StoreTestUtils.history;
import static io.tidemark.mvcc.StoreTestUtils.withBackgroundBytesPerSecond;
import static io.tidemark.mvcc.StoreTestUtils.withCompactionThresholds;
import static io.tidemark.mvcc.StoreTestUtils.withFlushThresholds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.common.log.LogPosition;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.compaction.CompactionListener;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.history.HistoryCursor;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.RocksDbProbes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests opening, closing, flushing and checkpoints, and views concurrent with a writer. */
@Tag("slow")
class MvccLifecycleTest {
  private static final int SLOW_PUTS = 8;
  private static final int MIB = 1 << 20;

  @TempDir Path directory;

  @Tag("large")
  @Test
  void repeatedOpenAndCloseStopsAllThreads() {
    for (int i = 1; i <= 30; i++) {
      MvccStore store = MvccStore.open(directory.resolve("db"), MvccLimits.defaults(), "lifecycle");
      put(store, i, "k");
      try (ReadView view = store.view();
          HistoryCursor cursor = history(view, 2, true)) {
        assertTrue(cursor.next());
        assertEquals(1, view.range(RangeQuery.of(KeyRange.ALL, 0)).size());
        assertNotNull(view.get(utf8("k"), 2));
      }
      store.close();
      store.close();
      assertTrue(store.released().isDone());
      assertEquals(i + 1, store.revision());
    }
    assertEquals(
        List.of(),
        Thread.getAllStackTraces().keySet().stream()
            .map(Thread::getName)
            .filter(name -> name.startsWith("tidemark-lifecycle-"))
            .toList());
  }

  /**
   * Any leaked RocksDB object keeps the whole instance alive, which shows as open files or threads.
   */
  @Tag("large")
  @Test
  void reopeningLeaksNoFilesOrThreads() throws IOException {
    assertReopeningDoesNotLeak(20);
  }

  @Test
  @Tag("long")
  void reopeningHundredTimesLeaksNoFilesOrThreads() throws IOException {
    assertReopeningDoesNotLeak(100);
  }

  private void assertReopeningDoesNotLeak(int openings) throws IOException {
    Path descriptors = Path.of("/proc/self/fd");
    assumeTrue(Files.isDirectory(descriptors), "requires /proc");
    openUseAndClose(0);
    int files = countFiles(descriptors);
    int threads = countFiles(Path.of("/proc/self/task"));
    for (int i = 1; i <= openings; i++) {
      openUseAndClose(i);
    }
    // The JVM may add a few threads or files of its own; a leaked store adds more than ten.
    assertTrue(
        countFiles(descriptors) <= files + 5,
        () -> "file descriptors leaked; initial count: " + files);
    assertTrue(
        countFiles(Path.of("/proc/self/task")) <= threads + 5,
        () -> "threads leaked; initial count: " + threads);
  }

  /**
   * The rate limit on RocksDB's background writes protects request latency. A stopping member
   * serves no requests, so {@code close} flushes at full speed.
   */
  @Test
  @Timeout(30)
  void closeIgnoresTheRateLimit() throws Exception {
    MvccStore store = storeWithASlowFlush();
    CompletableFuture<Void> flush = CompletableFuture.runAsync(store::flush);
    store.close();
    flush.handle((done, failure) -> done).get();
    try (MvccStore again = open()) {
      assertEquals(SLOW_PUTS + 1, again.revision());
    }
  }

  /**
   * RocksDB stalls writes when six memtables are waiting for a flush, and the configured rate limit
   * would make that flush very slow. A stalled write cannot be interrupted, so the timeout uses a
   * separate thread.
   */
  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void writeBurstIsNotStalledByTheRateLimit() {
    MvccLimits limits =
        new MvccLimits(
            MIB,
            MIB,
            8 * MIB,
            MIB,
            50_000,
            1_000,
            Duration.ZERO,
            MIB,
            100 << 10,
            1_000,
            MemoryBudget.DEFAULT.heap());
    try (MvccStore store = MvccStore.open(directory.resolve("db"), limits, "test")) {
      putLarge(store, 30);
      assertEquals(31, store.revision());
    }
  }

  @Test
  @Timeout(30)
  void autoCompactionStartsOnlyOnceEnabled() throws Exception {
    int flushes = 12; // Three times the L0 compaction trigger.
    Path db = directory.resolve("db");
    try (MvccStore store =
        MvccStore.openWithoutAutoCompaction(
            db, MvccLimits.defaults(), "test", CompactionListener.NONE)) {
      for (int i = 1; i <= flushes; i++) {
        put(store, i, "k");
        store.flush();
      }
      assertEquals(flushes, store.backend().level0FileCount());
      store.enableAutoCompaction();
      while (store.backend().level0FileCount() >= 4) {
        Thread.sleep(10);
      }
    }
  }

  /** Returns a store that takes more than a minute to flush at its rate limit. */
  private MvccStore storeWithASlowFlush() {
    MvccLimits limits = withBackgroundBytesPerSecond(MvccLimits.defaults(), 100 << 10);
    MvccStore store = MvccStore.open(directory.resolve("db"), limits, "test");
    putLarge(store, SLOW_PUTS);
    return store;
  }

  /** Puts incompressible values of 1 MiB. */
  private static void putLarge(MvccStore store, int puts) {
    byte[] value = new byte[MIB];
    Random random = new Random(1);
    for (int i = 1; i <= puts; i++) {
      random.nextBytes(value);
      put(store, i, "k" + i, ByteString.copyFrom(value));
    }
  }

  private void openUseAndClose(int number) {
    try (MvccStore store = open();
        ReadView outlives = store.view()) {
      long before = store.revision();
      if (number % 20 == 0) { // Write rarely, because each write becomes an SST file on close.
        put(store, number + 1, "k");
        store.checkpoint(directory.resolve("copy" + number));
      }
      try (ReadView view = store.view();
          BackupCursor records = view.backupCursor(() -> {})) {
        assertEquals(1, view.count(KeyRange.ALL, 0));
        assertNotNull(records.next());
      }
      store.close();
      assertEquals(before, outlives.revision());
    }
  }

  private static int countFiles(Path folder) throws IOException {
    try (var files = Files.list(folder)) {
      return (int) files.count();
    }
  }

  @Test
  void viewOutlivesTheStore() {
    MvccStore store = open();
    put(store, 1, "k");
    ReadView view = store.view();
    HistoryCursor cursor = history(view, 0, true);
    store.close();
    assertFalse(store.released().isDone());
    assertThrows(IllegalStateException.class, store::view);
    assertThrows(IllegalStateException.class, store::flush);
    assertEquals(1, view.count(KeyRange.ALL, 0));
    view.close();
    view.close();
    assertThrows(IllegalStateException.class, () -> view.count(KeyRange.ALL, 0));
    assertTrue(cursor.next());
    assertFalse(store.released().isDone());
    cursor.close();
    assertTrue(store.released().isDone());
    assertThrows(IllegalStateException.class, cursor::next);
    open().close();
  }

  @Test
  void viewsOfOneStateShareASnapshot() {
    try (MvccStore store = open()) {
      put(store, 1, "k");
      try (ReadView first = store.view();
          ReadView second = store.view()) {
        assertSame(first.snapshot(), second.snapshot());
        put(store, 2, "k");
        try (ReadView third = store.view()) {
          assertFalse(first.snapshot() == third.snapshot());
          assertEquals(2, first.revision());
          assertEquals(3, third.revision());
        }
      }
    }
  }

  @Test
  void anEntryAndItsPositionAreOneWrite() {
    try (MvccStore store = open()) {
      long before = RocksDbProbes.writeCount(store.backend());
      for (int i = 1; i <= 3; i++) {
        put(store, i, "k");
        assertEquals(before + i, RocksDbProbes.writeCount(store.backend()));
      }
    }
  }

  @Test
  void viewsAreConsistentDuringConcurrentWrites() throws Exception {
    ByteString left = utf8("left");
    ByteString right = utf8("right");
    MvccLimits limits =
        withFlushThresholds(withCompactionThresholds(MvccLimits.defaults(), 7, 1024), 1024, 20);
    try (MvccStore store = MvccStore.open(directory.resolve("db"), limits)) {
      AtomicBoolean stop = new AtomicBoolean();
      CompletableFuture<Long> reader =
          CompletableFuture.supplyAsync(() -> {
            long views = 0;
            do {
              checkView(store, left, right);
              views++;
            } while (!stop.get());
            return views;
          });
      for (int i = 1; i <= 600; i++) {
        try (WriteTxn txn = store.begin(1, i)) {
          txn.put(left, utf8("v" + i), 0);
          txn.put(right, utf8("v" + i), 0);
          txn.finishCommand();
          if (i % 50 == 0) {
            txn.compact(i - 10);
          }
          txn.commit();
        }
      }
      stop.set(true);
      assertTrue(reader.get(60, TimeUnit.SECONDS) > 0);
    }
  }

  private static void checkView(MvccStore store, ByteString left, ByteString right) {
    try (ReadView view = store.view()) {
      assertEquals(view.applied().index() < 1 ? 1 : view.applied().index() + 1, view.revision());
      for (long at = Math.max(2, view.compactRevision()); at <= view.revision(); at++) {
        KeyValue one = view.get(left, at);
        KeyValue two = view.get(right, at);
        assertNotNull(one);
        assertNotNull(two);
        assertEquals(at, one.getModRevision());
        assertEquals(one.getValue(), two.getValue());
        assertEquals(2, view.count(KeyRange.ALL, at));
      }
      int revisions = ModelRunner.replay(view, Math.max(2, view.compactRevision()), true).size();
      assertEquals(view.revision() - Math.max(2, view.compactRevision()) + 1, revisions);
    }
  }

  @Test
  void flushesInTheBackgroundAtCommandThreshold() throws Exception {
    MvccLimits limits = withFlushThresholds(MvccLimits.defaults(), 1 << 20, 10);
    MvccStore store = MvccStore.open(directory.resolve("db"), limits);
    for (int i = 1; i <= 10; i++) {
      put(store, i, "k" + i);
    }
    store.flushScheduler().awaitFlushes(1);
    put(store, 11, "lost");
    store.closeWithoutFlush();
    try (MvccStore reopened = open()) {
      assertEquals(new LogPosition(1, 10), reopened.applied());
    }
  }

  @Test
  void flushesInTheBackgroundAtByteThreshold() throws Exception {
    MvccLimits limits = withFlushThresholds(MvccLimits.defaults(), 1000, 1000);
    MvccStore store = MvccStore.open(directory.resolve("db"), limits);
    put(store, 1, "k".repeat(1000));
    store.flushScheduler().awaitFlushes(1);
    store.closeWithoutFlush();
    try (MvccStore reopened = open()) {
      assertEquals(new LogPosition(1, 1), reopened.applied());
    }
  }

  @Test
  void checkpointCarriesItsPositionAndStaysUntouchedByReadingIt() throws IOException {
    Path target = directory.resolve("copy");
    try (MvccStore store = open()) {
      put(store, 1, "a");
      store.advance(4, 9);
      assertEquals(new LogPosition(4, 9), store.checkpoint(target));
      put(store, 10, "b");
      assertThrows(StorageException.class, () -> store.checkpoint(target));
    }
    List<String> before = names(target);
    assertEquals(new LogPosition(4, 9), MvccStore.positionOf(target));
    assertEquals(before, names(target));
    assertFalse(before.contains("LOG"));
    assertThrows(StorageException.class, () -> MvccStore.positionOf(directory.resolve("none")));
    try (MvccStore copy = MvccStore.open(target, MvccLimits.defaults())) {
      assertEquals(2, copy.revision());
    }
  }

  @Test
  void compactionThatNeverFinishesFailsOnClose() {
    MvccStore store = open();
    put(store, 1, "a");
    CompletableFuture<Void> never = store.physicalCompaction(5);
    assertTrue(store.physicalCompaction(0).isDone());
    store.close();
    ExecutionException failure = assertThrows(ExecutionException.class, never::get);
    Throwable cause = failure.getCause();
    assertTrue(
        cause instanceof CancellationException
            || (cause instanceof CompletionException
                && cause.getCause() instanceof CancellationException),
        String.valueOf(cause));
  }

  private static List<String> names(Path folder) throws IOException {
    try (var files = Files.list(folder)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  private MvccStore open() {
    return MvccStore.open(directory.resolve("db"), MvccLimits.defaults());
  }

  private static void put(MvccStore store, long index, String key) {
    put(store, index, key, utf8("v"));
  }

  private static void put(MvccStore store, long index, String key, ByteString value) {
    try (WriteTxn txn = store.begin(1, index)) {
      txn.put(utf8(key), value, 0);
      txn.finishCommand();
      txn.commit();
    }
  }
}
