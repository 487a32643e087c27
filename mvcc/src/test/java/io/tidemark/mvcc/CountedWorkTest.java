package io.tidemark.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.compaction.CompactionListener;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.RevisionBounds;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.mvcc.model.SortTarget;
import io.tidemark.mvcc.rocksdb.RowBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.VersionedValue;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the counted work does not depend on the physical state of a store. */
@Tag("slow")
final class CountedWorkTest {
  private static final int KEYS = 300;
  private static final int REVISIONS = 60;
  private static final int COMPACTED = 30;

  @TempDir Path directory;
  private final CompletableFuture<Boolean> mayCompact = new CompletableFuture<>();

  private MvccStore openWithStalledCompaction() {
    return MvccStore.open(
        directory.resolve("stalled"),
        MvccLimits.defaults(),
        "stalled",
        new CompactionListener() {
          @Override
          public void beforeBatch(boolean last) {
            mayCompact.join();
          }
        });
  }

  private static ByteString key(int n) {
    return ByteString.copyFromUtf8(String.valueOf(100_000 + n));
  }

  private static WriteTxn begin(MvccStore store) {
    return store.begin(1, store.applied().index() + 1);
  }

  private static void commit(MvccStore store, Consumer<WriteTxn> writes) {
    try (WriteTxn txn = begin(store)) {
      writes.accept(txn);
      txn.finishCommand();
      txn.commit();
    }
  }

  private static void fill(MvccStore store, long seed) {
    Random random = new Random(seed);
    for (int i = 0; i < REVISIONS; i++) {
      commit(
          store,
          txn -> {
            for (int n = 0; n < 20; n++) {
              txn.put(
                  key(random.nextInt(n < 5 ? 5 : KEYS)),
                  ByteString.copyFrom(new byte[random.nextInt(10_000)]),
                  0);
            }
            int from = random.nextInt(KEYS);
            txn.deleteRange(new KeyRange(key(from), key(from + 30)), kv -> {});
          });
    }
    commit(store, txn -> txn.compact(COMPACTED));
  }

  /** Leaves the rows of a crash in the middle of an entry that overwrites every key. */
  private static void writeHistoryAhead(MvccStore store) {
    try (RowBatch batch = store.backend().newBatch()) {
      try (ReadView view = store.view()) {
        view.forEach(
            KeyRange.ALL,
            0,
            kv -> {
              byte[] row =
                  ByteBuffer.allocate(VersionedValue.HISTORY_HEADER_BYTES)
                      .putLong(28, store.revision() + 1)
                      .array();
              batch.put(
                  ColumnFamily.HISTORY, KeyCodec.historyKey(kv.getKey(), kv.getModRevision()), row);
              return true;
            });
      }
      store.backend().write(batch);
    }
  }

  private record Read(RangeResult result, long work) {}

  private static Read read(WriteTxn txn, AtomicLong work, RangeQuery query) {
    return new Read(txn.range(query, Long.MAX_VALUE), work.getAndSet(0));
  }

  private static RangeQuery randomQuery(Random random) {
    int from = random.nextInt(KEYS + 50) - 50;
    return new RangeQuery(
        random.nextInt(4) == 0
            ? KeyRange.single(key(from))
            : new KeyRange(key(from), key(from + random.nextInt(100))),
        random.nextInt(3) == 0 ? 0 : random.nextInt(COMPACTED, REVISIONS + 2),
        random.nextInt(3),
        random.nextBoolean() ? SortOrder.NONE : SortOrder.DESCEND,
        SortTarget.KEY,
        random.nextBoolean(),
        random.nextInt(4) == 0,
        RevisionBounds.NONE);
  }

  /** One transaction lasts long enough to cache gaps; the other store starts one for each read. */
  private static void assertSameReads(MvccStore expected, MvccStore actual, Random random) {
    AtomicLong work = new AtomicLong();
    try (WriteTxn reused = begin(actual);
        ReadView view = expected.view()) {
      reused.countWork(work::addAndGet);
      for (int i = 0; i < 1500; i++) {
        RangeQuery query = randomQuery(random);
        try (WriteTxn fresh = begin(expected)) {
          fresh.countWork(work::addAndGet);
          Read read = read(fresh, work, query);
          assertEquals(view.range(query), read.result(), query::toString);
          assertEquals(read.result(), reused.range(query, Long.MAX_VALUE), query::toString);
          assertEquals(read.work(), work.getAndSet(0), query::toString);
        }
      }
    }
  }

  @Test
  void workAndResultsAreTheSameInEveryPhysicalState() {
    long seed = Long.getLong("seed", System.nanoTime());
    System.out.println("-Dseed=" + seed + " replays this run");
    Path checkpoint = directory.resolve("checkpoint");
    try (MvccStore compacted =
            MvccStore.open(
                directory.resolve("compacted"),
                MvccLimits.defaults(),
                "compacted",
                new CountIndexConfig(4, 4, 2, 2, 2));
        MvccStore stalled = openWithStalledCompaction()) {
      try {
        compacted.setDeletionLimits(1, 1, () -> {});
        fill(compacted, seed);
        assertTrue(compacted.deletionProgress() > 0);
        compacted.physicalCompaction(COMPACTED).join();
        fill(stalled, seed);
        writeHistoryAhead(stalled);
        assertSameReads(compacted, stalled, new Random(seed));
        stalled.checkpoint(checkpoint);
      } finally {
        mayCompact.complete(true);
      }
      try (MvccStore restored = MvccStore.open(checkpoint, MvccLimits.defaults())) {
        assertSameReads(compacted, restored, new Random(seed));
      }
    }
  }

  @Test
  void aTransactionDoesNotCrossCompactedKeysAgainAndAgain() {
    try (MvccStore store = openWithStalledCompaction()) {
      try {
        commit(store, txn -> IntStream.range(0, 20_000).forEach(n -> txn.put(key(n), key(n), 0)));
        commit(store, txn -> txn.deleteRange(KeyRange.ALL, kv -> {}));
        commit(store, txn -> txn.put(key(0), key(0), 0));
        commit(store, txn -> txn.compact(3));
        assertEmptyRangesAreFast(store);
      } finally {
        mayCompact.complete(true);
      }
      store.physicalCompaction(3).join();
      assertEmptyRangesAreFast(store);
    }
  }

  private static void assertEmptyRangesAreFast(MvccStore store) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long deadline = threads.getCurrentThreadCpuTime() + Duration.ofSeconds(3).toNanos();
    try (WriteTxn txn = begin(store)) {
      txn.countWork(units -> {});
      for (int n = 10_000; n > 0; n--) {
        assertEquals(0, txn.range(RangeQuery.of(KeyRange.from(key(n)), 3), 1024).count());
        assertTrue(threads.getCurrentThreadCpuTime() < deadline);
      }
    }
  }
}
