package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreTestUtils.withCompactionThresholds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RevisionBounds;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.mvcc.model.SortTarget;
import io.tidemark.mvcc.schema.VersionedValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.GenerationMode;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import net.jqwik.api.Tuple;

/**
 * Compares the store with the reference model over random entries, compactions, restarts and
 * crashes.
 */
class MvccModelTest {
  private static final List<ByteString> KEYS =
      Stream.of("", "\0", "a", "a\0", "a\0\0b", "a\u0001", "ab", "b", "b\u007f", "c")
          .map(ByteString::copyFromUtf8)
          .toList();
  private static final ByteString HIGH = ByteString.copyFrom(new byte[] {(byte) 0xff, 0, 1});

  // Batches of three rows and a reclaim threshold of one byte exercise every compaction path.
  private static final MvccLimits LIMITS = withCompactionThresholds(MvccLimits.defaults(), 3, 1);

  @Property(seed = "1", tries = 3)
  void matchesReferenceModel(
      @ForAll("steps") List<ModelStep> steps, @ForAll("queryLists") List<RangeQuery> queries)
      throws IOException {
    Path directory = Files.createTempDirectory("mvcc-model");
    try (ModelRunner runner = new ModelRunner(directory, LIMITS)) {
      for (ModelStep modelStep : steps) {
        runner.run(modelStep);
        runner.checkCounts(queries.stream().map(RangeQuery::range).toList());
        try (ReadView view = runner.store().view()) {
          queries.forEach(query -> ModelRunner.checkQuery(view, runner.reference(), query));
        }
      }
      runner.check();
      runner.checkBulkLoad();
      int before = hash(runner.store());
      runner.awaitCompaction();
      ModelRunner.checkNoRowLeaks(runner.store());
      runner.check();
      assertEquals(before, hash(runner.store()));
      runner.reopen();
      runner.check();
      assertEquals(before, hash(runner.store()));
      runner.checkBulkLoad();
    } finally {
      deleteTree(directory);
    }
  }

  @Tag("large")
  @Property(seed = "1", tries = 30)
  void matchesReferenceModelOverMoreHistories(
      @ForAll("steps") List<ModelStep> steps, @ForAll("queryLists") List<RangeQuery> queries)
      throws IOException {
    matchesReferenceModel(steps, queries);
  }

  @Tag("long")
  @Property(tries = 600)
  void matchesReferenceModelOverManyHistories(
      @ForAll("steps") List<ModelStep> steps, @ForAll("queryLists") List<RangeQuery> queries)
      throws IOException {
    matchesReferenceModel(steps, queries);
  }

  /**
   * The store exceeds what a scan encodes at once, what a sort by value loads together, and the
   * batches of a cursor at a past revision.
   */
  @Tag("slow")
  @Property(
      seed = "1",
      tries = 1,
      generation = GenerationMode.RANDOMIZED,
      edgeCases = EdgeCasesMode.NONE)
  void largeRangesMatchReferenceModel(@ForAll long seed) throws IOException {
    Random random = new Random(seed);
    Path directory = Files.createTempDirectory("mvcc-model");
    try (ModelRunner runner = new ModelRunner(directory, MvccLimits.defaults())) {
      // The first round writes every key in order, and each later one a part of them.
      for (int round = 0; round < 8; round++) {
        List<ModelStep.Op> ops = new ArrayList<>();
        int from = random.nextInt(300);
        ops.add(new ModelStep.Delete(new KeyRange(numberedKey(from), numberedKey(from + 20))));
        for (int key = 0; key < 300; key++) {
          if (round == 0 || key % 50 == 0 || random.nextInt(12) == 0) {
            ops.add(new ModelStep.Put(numberedKey(key), randomValue(random), 0));
          }
        }
        runner.entry(
            new ModelStep.Entry(List.of(new ModelStep.Command(ops, ModelStep.Command.NONE))));
        if (round == 3) {
          runner.flush();
        }
      }
      // Some seeds draw too few large values.
      for (int key = 300; valueBytes(runner.reference()) <= 2 << 20; key++) {
        List<ModelStep.Op> put =
            List.of(new ModelStep.Put(numberedKey(key), randomValue(random), 0));
        runner.entry(
            new ModelStep.Entry(List.of(new ModelStep.Command(put, ModelStep.Command.NONE))));
      }
      try (ReadView view = runner.store().view()) {
        assertTrue(view.range(RangeQuery.of(KeyRange.ALL, 0)).kvs().size() > 2 << 20);
        for (SortTarget target : List.of(SortTarget.KEY, SortTarget.MOD, SortTarget.VALUE)) {
          for (SortOrder order : List.of(SortOrder.ASCEND, SortOrder.DESCEND)) {
            for (long revision : List.of(0L, random.nextLong(2, view.revision()))) {
              long limit = random.nextBoolean() ? 0 : 1 + random.nextInt(300);
              RangeQuery query =
                  new RangeQuery(
                      KeyRange.ALL,
                      revision,
                      limit,
                      order,
                      target,
                      false,
                      false,
                      RevisionBounds.NONE);
              ModelRunner.checkQuery(view, runner.reference(), query);
            }
          }
        }
      }
    } finally {
      deleteTree(directory);
    }
  }

  @Tag("long")
  @Property(tries = 50)
  void largeRangesMatchReferenceModelOverManyHistories(@ForAll long seed) throws IOException {
    largeRangesMatchReferenceModel(seed);
  }

  private static long valueBytes(ReferenceMvccStore reference) {
    ReferenceMvccStore.Result all =
        Objects.requireNonNull(reference.range(RangeQuery.of(KeyRange.ALL, 0)));
    return all.kvs().stream().mapToLong(kv -> kv.getValue().size()).sum();
  }

  private static ByteString numberedKey(int number) {
    return ByteString.copyFromUtf8("k" + (1000 + number));
  }

  /** Returns a value of any size class. Some values are equal, and some are prefixes of others. */
  private static ByteString randomValue(Random random) {
    int[] sizes = {0, 100, 512, 513, 3_000, 4_095, 4_096, 8_191, 8_192, 20_000, 40_000, 50_000};
    byte[] value = new byte[sizes[random.nextInt(sizes.length)]];
    new Random(random.nextInt(10)).nextBytes(value);
    return ByteString.copyFrom(value);
  }

  private static int hash(MvccStore store) {
    try (ReadView view = store.view()) {
      return view.hash(0).hash();
    }
  }

  @Provide
  Arbitrary<List<ModelStep>> steps() {
    return Arbitraries.<ModelStep>frequencyOf(
            Tuple.of(12, entries()),
            Tuple.of(
                4,
                Arbitraries.of(
                    ModelStep.Action.ADVANCE,
                    ModelStep.Action.FLUSH,
                    ModelStep.Action.AWAIT_COMPACTION)),
            Tuple.of(
                2,
                Arbitraries.of(
                    ModelStep.Action.CRASH, ModelStep.Action.REOPEN, ModelStep.Action.CHECKPOINT)))
        .list()
        .ofMinSize(1)
        .ofMaxSize(14);
  }

  @Provide
  Arbitrary<List<RangeQuery>> queryLists() {
    return queries().list().ofMinSize(8).ofMaxSize(16);
  }

  private Arbitrary<ModelStep> entries() {
    Arbitrary<ModelStep.Op> ops =
        Arbitraries.frequencyOf(
            Tuple.of(6, puts()),
            Tuple.of(2, ranges().map(ModelStep.Delete::new)),
            Tuple.of(3, queries().map(ModelStep.Read::new)));
    Arbitrary<Integer> compactions =
        Arbitraries.frequency(
            Tuple.of(8, ModelStep.Command.NONE), Tuple.of(1, 0), Tuple.of(1, 1), Tuple.of(1, 3));
    return Combinators.combine(ops.list().ofMaxSize(5), compactions)
        .as(ModelStep.Command::new)
        .list()
        .ofMaxSize(4)
        .map(ModelStep.Entry::new);
  }

  private Arbitrary<ModelStep.Op> puts() {
    Arbitrary<ByteString> values =
        Arbitraries.of(
                "",
                "x",
                "y",
                "long value",
                "l".repeat(VersionedValue.MAX_INLINE_BYTES),
                "m".repeat(VersionedValue.MAX_INLINE_BYTES + 1),
                "n".repeat(VersionedValue.MAX_COPIED_BYTES),
                "z".repeat(VersionedValue.MAX_COPIED_BYTES + 1))
            .map(ByteString::copyFromUtf8);
    return Combinators.combine(
            keys().filter(key -> !key.isEmpty()), // only a range can start at the empty key
            values,
            Arbitraries.longs().between(0, 2))
        .as(ModelStep.Put::new);
  }

  private Arbitrary<RangeQuery> queries() {
    Arbitrary<RevisionBounds> bounds =
        Arbitraries.oneOf(
            Arbitraries.just(RevisionBounds.NONE),
            Combinators.combine(bound(), bound(), bound(), bound()).as(RevisionBounds::new));
    return Combinators.combine(
            ranges(),
            Arbitraries.longs().between(-1, 30),
            Arbitraries.longs().between(-1, 5),
            Arbitraries.of(SortOrder.class),
            Arbitraries.of(SortTarget.class),
            Arbitraries.of(true, false),
            Arbitraries.frequency(Tuple.of(1, true), Tuple.of(5, false)),
            bounds)
        .as(RangeQuery::new);
  }

  private static Arbitrary<Long> bound() {
    return Arbitraries.frequencyOf(
        Tuple.of(2, Arbitraries.just(0L)), Tuple.of(1, Arbitraries.longs().between(1, 20)));
  }

  private Arbitrary<KeyRange> ranges() {
    Arbitrary<KeyRange> bounded = Combinators.combine(keys(), keys()).as(KeyRange::new);
    return Arbitraries.oneOf(
        keys().map(KeyRange::single),
        keys().map(KeyRange::from),
        keys().map(KeyRange::prefix),
        bounded,
        Arbitraries.just(KeyRange.ALL));
  }

  private static Arbitrary<ByteString> keys() {
    return Arbitraries.frequencyOf(
        Tuple.of(9, Arbitraries.of(KEYS)), Tuple.of(1, Arbitraries.just(HIGH)));
  }

  static void deleteTree(Path root) throws IOException {
    try (Stream<Path> paths = Files.walk(root)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
