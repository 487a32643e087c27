package io.tidemark.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RevisionBounds;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.mvcc.model.SortTarget;
import io.tidemark.mvcc.rocksdb.RocksDbProbes;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.Snapshot;

/** Checks that reading a queue of keys does not get slower as its deleted keys accumulate. */
@Tag("slow")
class QueueCostTest {
  private static final KeyRange QUEUE = new KeyRange(utf8("queue/"), utf8("queue0"));
  private static final int READS = 50;

  @TempDir Path directory;
  private MvccStore store;

  @BeforeEach
  void open() {
    store = MvccStore.open(directory.resolve("store"), MvccLimits.defaults());
  }

  @AfterEach
  void close() {
    store.close();
  }

  @ParameterizedTest
  @CsvSource({"0,1,KEY", "1,1,KEY", "600,1,KEY", "1,1,CREATE", "20,3,CREATE"})
  void getFirstStepsOverNoTombstones(int backlog, int producers, SortTarget target) {
    Queue queue = new Queue(store, backlog, producers, target);
    queue.advance(1_000, 10);
    store.flush();
    queue.advance(500, 10);
    assertEquals(0, queue.tombstonesPerRead());
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"0,1,KEY", "1,1,KEY", "1000,1,KEY", "1,1,CREATE", "20,3,CREATE"})
  void getFirstStepsOverNoTombstonesAfterAMillionPairs(
      int backlog, int producers, SortTarget target) {
    Queue used = new Queue(store, backlog, producers, target);
    used.advance(1_020_000, 20);
    assertEquals(0, used.tombstonesPerRead());
    try (MvccStore other = MvccStore.open(directory.resolve("fresh"), MvccLimits.defaults())) {
      Queue fresh = new Queue(other, backlog, producers, target);
      fresh.advance(backlog, 1);
      double[] ratios = new double[101];
      for (int i = 0; i < ratios.length; i++) {
        used.advance(1, 1);
        ratios[i] = (double) used.cpuNanos() / fresh.cpuNanos();
      }
      Arrays.sort(ratios);
      System.out.printf(
          "backlog %d by %s: %.2f times the CPU of a new store%n", backlog, target, ratios[50]);
    }
  }

  @Test
  void skippingTombstonesHidesNoKeyFromAnySnapshot() {
    Random random = new Random(1);
    TreeSet<String> keys = new TreeSet<>();
    Snapshot old = store.backend().takeSnapshot();
    TreeSet<String> oldKeys = new TreeSet<>();
    store.setDeletionLimits(2_000, 500, () -> {});
    for (int entry = 0; entry < 600; entry++) {
      try (WriteTxn txn = store.begin(1, entry + 1)) {
        int start = 1_000 + random.nextInt(900);
        TreeSet<String> puts = new TreeSet<>();
        for (int i = random.nextInt(12); i > 0; i--) {
          puts.add((start + 3 * i) + (random.nextInt(8) == 0 ? "\0" : ""));
        }
        if (random.nextBoolean()) {
          String end = Integer.toString(start + random.nextInt(100));
          txn.deleteRange(
              new KeyRange(utf8(Integer.toString(start)), utf8(end)),
              key -> puts.contains(key.toStringUtf8()),
              kv -> {});
          keys.subSet(Integer.toString(start), end).clear();
        }
        for (String key : puts) {
          txn.put(utf8(key), ByteString.EMPTY, 0);
          keys.add(key);
        }
        txn.finishCommand();
        txn.commit();
      }
      int from = 1_000 + random.nextInt(1_000);
      assertKeys(keys, null, from, from + 200);
      assertKeys(oldKeys, old, from, from + 200);
      if (entry % 10 == 0) {
        store.backend().releaseSnapshot(old);
        old = store.backend().takeSnapshot();
        oldKeys = new TreeSet<>(keys);
      }
    }
    store.backend().releaseSnapshot(old);
  }

  private void assertKeys(
      TreeSet<String> expected, @Nullable Snapshot snapshot, int from, int end) {
    String first = Integer.toString(from);
    String last = Integer.toString(end);
    List<String> found = new ArrayList<>();
    try (RowIterator rows =
        store
            .backend()
            .newIterator(
                ColumnFamily.KEYS,
                snapshot,
                utf8(first).toByteArray(),
                utf8(last).toByteArray(),
                true)) {
      for (; rows.isValid(); rows.next()) {
        found.add(new String(rows.key(), StandardCharsets.UTF_8));
      }
    }
    assertEquals(List.copyOf(expected.subSet(first, last)), found);
  }

  /** A FIFO queue that keeps {@code backlog} keys, in ascending order for each producer. */
  private static final class Queue {
    private final MvccStore store;
    private final int backlog;
    private final int producers;
    private final RangeQuery first;
    private final Deque<ByteString> keys = new ArrayDeque<>();
    private long index;
    private long created;

    Queue(MvccStore store, int backlog, int producers, SortTarget target) {
      this.store = store;
      this.backlog = backlog;
      this.producers = producers;
      this.first =
          new RangeQuery(QUEUE, 0, 1, SortOrder.ASCEND, target, false, false, RevisionBounds.NONE);
    }

    /** Returns the mean, with one key added and one removed between the reads. */
    long tombstonesPerRead() {
      long tombstones = 0;
      for (int i = 0; i < READS; i++) {
        advance(1, 1);
        tombstones += RocksDbProbes.countSkippedTombstones(store.backend(), this::getFirst);
      }
      return tombstones / READS;
    }

    long cpuNanos() {
      long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
      for (int i = 0; i < READS; i++) {
        getFirst();
      }
      return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start;
    }

    private void getFirst() {
      try (ReadView view = store.view()) {
        assertEquals(backlog, view.range(first).count());
      }
    }

    void advance(int count, int keysPerEntry) {
      for (int done = 0; done < count; done += keysPerEntry) {
        try (WriteTxn txn = store.begin(1, ++index)) {
          for (int i = 0; i < keysPerEntry; i++, created++) {
            keys.add(utf8("queue/" + created % producers + "/" + (1_000_000_000 + created)));
            txn.put(keys.getLast(), utf8("value"), 0);
            txn.finishCommand();
          }
          txn.commit();
        }
        try (WriteTxn txn = store.begin(1, ++index)) {
          while (keys.size() > backlog) {
            txn.delete(keys.remove());
            txn.finishCommand();
          }
          txn.commit();
        }
      }
    }
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
