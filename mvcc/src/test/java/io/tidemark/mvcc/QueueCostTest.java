package io.tidemark.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RevisionBounds;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.mvcc.model.SortTarget;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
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
class QueueCostTest {
  private static final KeyRange QUEUE = new KeyRange(utf8("queue/"), utf8("queue0"));
  private static final int READS = 50;

  @TempDir Path directory;
  private MvccStore store;
  private final Deque<ByteString> queue = new ArrayDeque<>();
  private long index;
  private long created;

  private record Cost(long tombstones, long cpuNanos) {}

  @BeforeEach
  void open() {
    store = MvccStore.open(directory, MvccLimits.defaults());
  }

  @AfterEach
  void close() {
    store.close();
  }

  @ParameterizedTest
  @CsvSource({"0,1,KEY", "1,1,KEY", "600,1,KEY", "1,1,CREATE", "20,3,CREATE"})
  void getFirstStepsOverNoTombstones(int backlog, int producers, SortTarget target) {
    advance(1_000, 10, backlog, producers);
    store.flush();
    advance(500, 10, backlog, producers);
    assertEquals(0, measure(backlog, producers, target).tombstones);
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"0,1,KEY", "1,1,KEY", "1000,1,KEY", "1,1,CREATE", "20,3,CREATE"})
  void getFirstStepsOverNoTombstonesAfterAMillionPairs(
      int backlog, int producers, SortTarget target) {
    advance(backlog, 1, backlog, producers);
    long emptyNanos = 0;
    for (int i = 0; i < 10 * READS; i++) {
      long nanos = read(backlog, target).cpuNanos;
      emptyNanos += i < 9 * READS ? 0 : nanos; // the earlier reads warm up the JVM
    }
    advance(1_020_000, 20, backlog, producers);
    Cost cost = measure(backlog, producers, target);
    System.out.printf(
        "backlog %d by %s: %d ns at first, then %s%n", backlog, target, emptyNanos / READS, cost);
    assertEquals(0, cost.tombstones);
  }

  @Test
  void skippingTombstonesHidesNoKeyFromAnySnapshot() {
    Random random = new Random(1);
    TreeSet<String> keys = new TreeSet<>();
    Snapshot old = store.backend().takeSnapshot();
    TreeSet<String> oldKeys = new TreeSet<>();
    store.setDeletionLimits(2_000, 500, () -> {});
    for (int entry = 0; entry < 600; entry++) {
      try (WriteTxn txn = store.begin(1, ++index)) {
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
                ColumnFamily.LATEST,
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

  /** Returns the mean cost of a read, with one key added and one removed between the reads. */
  private Cost measure(int backlog, int producers, SortTarget target) {
    long tombstones = 0;
    long cpuNanos = 0;
    for (int i = 0; i < READS; i++) {
      advance(1, 1, backlog, producers);
      Cost cost = read(backlog, target);
      tombstones += cost.tombstones;
      cpuNanos += cost.cpuNanos;
    }
    return new Cost(tombstones / READS, cpuNanos / READS);
  }

  private Cost read(int backlog, SortTarget target) {
    RangeQuery first =
        new RangeQuery(QUEUE, 0, 1, SortOrder.ASCEND, target, false, false, RevisionBounds.NONE);
    Runnable read =
        () -> {
          try (ReadView view = store.view()) {
            assertEquals(backlog, view.range(first).count());
          }
        };
    long tombstones = store.backend().countSkippedTombstones(read);
    long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    for (int i = 0; i < 10; i++) {
      read.run();
    }
    return new Cost(
        tombstones, (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start) / 10);
  }

  /** Creates keys, in ascending order for each producer, and deletes all but the newest. */
  private void advance(int keys, int keysPerEntry, int backlog, int producers) {
    for (int done = 0; done < keys; done += keysPerEntry) {
      try (WriteTxn txn = store.begin(1, ++index)) {
        for (int i = 0; i < keysPerEntry; i++, created++) {
          queue.add(utf8("queue/" + created % producers + "/" + (1_000_000_000 + created)));
          txn.put(queue.getLast(), utf8("value"), 0);
          txn.finishCommand();
        }
        txn.commit();
      }
      try (WriteTxn txn = store.begin(1, ++index)) {
        while (queue.size() > backlog) {
          txn.delete(queue.remove());
          txn.finishCommand();
        }
        txn.commit();
      }
    }
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
