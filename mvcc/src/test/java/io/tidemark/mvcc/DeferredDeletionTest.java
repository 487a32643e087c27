package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.rocksdb.RocksDbProbes;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A store that defers deletions must be indistinguishable from one that never does. */
@Tag("slow")
class DeferredDeletionTest {
  private static final int KEYS = 30;

  /** About three deletions. */
  private static final long THREE_KEYS = 2_000;

  @TempDir Path directory;
  private MvccStore expected;
  private MvccStore actual;
  private long index;
  private int batches;

  @BeforeEach
  void open() {
    expected = open("expected");
    actual = open("actual");
    actual.setDeletionLimits(THREE_KEYS, THREE_KEYS, () -> batches++);
  }

  private MvccStore open(String name) {
    return MvccStore.open(
        directory.resolve(name), MvccLimits.defaults(), name, ModelRunner.INDEX_CONFIG);
  }

  @AfterEach
  void close() {
    expected.close();
    actual.close();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void randomEntries(long seed) throws InterruptedException {
    Random random = new Random(seed);
    for (int entry = 0; entry < 120; entry++) {
      if (entry % 3 == 0) {
        fill(random);
      }
      applyRandomEntry(random);
      assertSameRows(actual);
    }
    assertTrue(batches > 50, "deferred batches: " + batches);
    assertSameCounts(actual);
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("freshSeeds")
  void randomEntriesWithFreshSeeds(long seed) throws InterruptedException {
    randomEntries(seed);
  }

  static LongStream freshSeeds() {
    return new Random().longs(50);
  }

  @Test
  void overlappingDeletionsPassEachKeyOnce() {
    int keys = 4_000;
    IntFunction<ByteString> name = i -> utf8("k" + (10_000 + i));
    apply(txn -> IntStream.range(0, keys).forEach(i -> txn.put(name.apply(i), utf8("v"), 0)));

    Map<String, Long> counters =
        RocksDbProbes.perfCounters(
            actual.backend(),
            () ->
                apply(txn -> {
                  for (int i = 10; i <= keys / 2; i += 10) {
                    KeyRange range =
                        new KeyRange(name.apply(keys / 2 - i), name.apply(keys / 2 + i));
                    assertEquals(20, txn.deleteRange(range, kv -> {}));
                  }
                }));

    long skipped = counters.getOrDefault("internal_delete_skipped_count", 0L);
    assertTrue(skipped < 50 * keys, "tombstones passed: " + skipped);
    assertSameRows(actual);
  }

  /** A checkpoint after a batch holds the same files as a crash after a flush at that point. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deletionIsAtomicForReadersAndCrashes(boolean byLease) {
    apply(txn -> LongStream.range(0, 12).forEach(i -> txn.put(key((int) i), utf8("v"), 7)));
    List<String> copies = new ArrayList<>();
    actual.setDeletionLimits(
        THREE_KEYS,
        THREE_KEYS,
        () -> {
          try (ReadView view = actual.view()) {
            assertEquals(2, view.revision());
            assertEquals(12, view.range(RangeQuery.of(KeyRange.ALL, 0)).size());
          }
          copies.add("copy" + copies.size());
          actual.flush();
          actual.backend().checkpoint(directory.resolve(copies.get(copies.size() - 1)));
        });
    apply(txn ->
        assertEquals(
            12, byLease ? txn.deleteAttachedKeys(7) : txn.deleteRange(KeyRange.ALL, kv -> {})));
    assertEquals(3, copies.size());
    assertEquals(0, actual.openViews());
    for (String name : copies) {
      assertEquals(expected.applied(), MvccStore.positionOf(directory.resolve(name)));
      try (MvccStore recovered = open(name)) {
        assertSameRows(recovered);
        assertSameCounts(recovered);
      }
    }
  }

  @Test
  void rejectsWritesThatADeferredDeletionCannotAccountFor() {
    apply(txn -> LongStream.range(0, 12).forEach(i -> txn.put(key((int) i), utf8("v"), 0)));
    try (WriteTxn txn = actual.begin(1, ++index)) {
      txn.deleteRange(KeyRange.ALL, kv -> {});
      assertThrows(IllegalStateException.class, () -> txn.put(key(11), utf8("v"), 0));
      txn.finishCommand();
      assertThrows(IllegalStateException.class, () -> txn.put(key(20), utf8("v"), 0));
      assertThrows(IllegalStateException.class, () -> txn.deleteAttachedKeys(1));
    }
  }

  private void fill(Random random) {
    int[] leases = random.ints(KEYS, 0, 3).toArray();
    apply(txn -> {
      for (int i = 0; i < KEYS; i++) {
        // Every fifth value is too large for its row in keys, with or without a copy in values.
        txn.put(key(i), utf8(("v" + index).repeat(i % 5 == 4 ? 200 * i : 1)), leases[i]);
      }
    });
  }

  private void apply(Consumer<WriteTxn> command) {
    index++;
    for (MvccStore store : List.of(expected, actual)) {
      try (WriteTxn txn = store.begin(1, index)) {
        command.accept(txn);
        txn.finishCommand();
        txn.commit();
      }
    }
  }

  private void applyRandomEntry(Random random) {
    index++;
    try (WriteTxn reference = expected.begin(1, index);
        WriteTxn txn = actual.begin(1, index)) {
      for (int commands = 1 + random.nextInt(4); commands > 0 && !txn.isFull(); commands--) {
        for (Function<WriteTxn, Object> op : randomCommand(random)) {
          assertEquals(String.valueOf(op.apply(reference)), String.valueOf(op.apply(txn)));
        }
        assertEquals(reference.finishCommand(), txn.finishCommand());
      }
      List<RevisionBatch> wanted = reference.commit();
      List<RevisionBatch> published = txn.commit();
      assertEquals(wanted.size(), published.size());
      for (int i = 0; i < wanted.size(); i++) {
        if (published.get(i).isLoaded()) {
          assertEquals(wanted.get(i), published.get(i));
        }
        for (Change change : wanted.get(i).changes()) {
          assertTrue(published.get(i).span().contains(change.current().getKey()));
        }
      }
    }
  }

  private static List<Function<WriteTxn, Object>> randomCommand(Random random) {
    if (random.nextInt(6) == 0) {
      long lease = 1 + random.nextInt(2);
      return List.of(txn -> txn.deleteAttachedKeys(lease));
    }
    Set<ByteString> puts = new HashSet<>();
    List<Function<WriteTxn, Object>> ops = new ArrayList<>();
    for (int i = random.nextInt(8); i >= 0; i--) {
      KeyRange range = randomRange(random);
      switch (random.nextInt(5)) {
        case 0 -> {
          long lease = random.nextInt(3);
          puts.add(range.key());
          ops.add(txn ->
              String.valueOf(StoreTestUtils.putWithPrevKv(txn, range.key(), utf8("w"), lease)));
        }
        case 1, 2 ->
            ops.add(txn -> {
              List<Object> result = new ArrayList<>();
              result.add(txn.deleteRange(range, puts::contains, result::add));
              return result;
            });
        default -> {
          boolean withValues = random.nextBoolean();
          ops.add(txn ->
              ReferenceMvccStore.decodeKvs(
                  txn.range(RangeQuery.of(KeyRange.single(range.key()), 0))));
          ops.add(txn -> {
            List<Object> kvs = new ArrayList<>();
            txn.forEach(range, withValues, kvs::add);
            return kvs;
          });
        }
      }
    }
    return ops;
  }

  private static KeyRange randomRange(Random random) {
    int first = random.nextInt(KEYS);
    return switch (random.nextInt(6)) {
      case 0 -> KeyRange.single(key(first));
      case 1 -> KeyRange.from(key(first));
      default -> new KeyRange(key(first), key(first + random.nextInt(10)));
    };
  }

  /** Includes the lowest possible key, and pairs of keys with no other key between them. */
  private static ByteString key(int number) {
    return utf8(number == 0 ? "\0" : "k%02d".formatted(number / 2) + "\0".repeat(number % 2));
  }

  private void assertSameRows(MvccStore store) {
    for (ColumnFamily family :
        List.of(
            ColumnFamily.VALUES,
            ColumnFamily.HISTORY,
            ColumnFamily.EVENTS,
            ColumnFamily.KEYS,
            ColumnFamily.SYSTEM)) {
      assertEquals(
          StoreInspector.hexRows(expected, family),
          StoreInspector.hexRows(store, family),
          family.name());
    }
    assertEquals(expected.logicalBytes(), store.logicalBytes());
    assertEquals(expected.revision(), store.revision());
    CountIndexChecker.check(store);
  }

  private void assertSameCounts(MvccStore store) {
    try (ReadView reference = expected.view();
        ReadView view = store.view()) {
      for (long revision = 1; revision <= view.revision(); revision++) {
        for (KeyRange range : List.of(KeyRange.ALL, new KeyRange(key(7), key(22)))) {
          assertEquals(
              reference.range(RangeQuery.of(range, revision)).size(), view.count(range, revision));
        }
      }
    }
  }
}
