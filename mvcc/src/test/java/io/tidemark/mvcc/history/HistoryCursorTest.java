package io.tidemark.mvcc.history;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.ModelRunner;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.StoreTestUtils;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RevisionBatch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a replay skips the rows outside its filter's span. */
@Tag("slow")
class HistoryCursorTest {
  /**
   * Adjacent keys, bytes above 0x7f, and keys that differ only after the row prefix that the cursor
   * reads first.
   */
  private static final List<ByteString> KEYS =
      List.of(
          utf8("\0"),
          utf8("a"),
          utf8("a\0"),
          utf8("b"),
          utf8("k".repeat(214) + "a"),
          utf8("k".repeat(215) + "a"),
          utf8("k".repeat(215) + "b"),
          utf8("z"),
          ByteString.copyFrom(new byte[] {(byte) 0xff}));

  @TempDir Path directory;

  /** The values are large enough that skipping often stops within a revision. */
  @Test
  void filteredReplayMatchesFullReplayForEveryRange() {
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      Random random = new Random(1);
      for (int index = 1; index <= 200; index++) {
        write(store, index, random);
      }
      try (ReadView view = store.view()) {
        List<RevisionBatch> whole = ModelRunner.replay(view, 2, true);
        for (KeyRange range : ranges()) {
          assertEquals(changes(whole, range), changes(replay(view, 2, range), KeyRange.ALL));
        }
      }
    }
  }

  @Test
  void nonMatchingScanYieldsEmptyBatchesWithBytesRead() {
    int revisionBytes = HistoryCursor.MAX_SKIPPED_BYTES / 4;
    int headerAndKeyBytes = 45 + 2;
    ByteString value = utf8("v".repeat(revisionBytes / 8 - headerAndKeyBytes));
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      for (int index = 1; index <= 12; index++) {
        try (WriteTxn txn = store.begin(1, index)) {
          for (int n = 0; n < 8; n++) {
            txn.put(utf8("a" + n), value, 0);
          }
          txn.finishCommand();
          txn.commit();
        }
      }
      try (ReadView view = store.view()) {
        assertEquals(
            List.of(
                new RevisionBatch(6, List.of(), 5L * revisionBytes),
                new RevisionBatch(11, List.of(), 5L * revisionBytes)),
            replay(view, 2, KeyRange.single(utf8("b"))));
      }
    }
  }

  /** Includes keys that one revision changes twice, and deletions at the compact revision. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void replayByKeyMatchesFullReplay(int seed) {
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      Random random = new Random(seed);
      long index = 0;
      for (int round = 0; round < 12; round++) {
        try (WriteTxn txn = store.begin(1, ++index)) {
          for (int left = 1 + random.nextInt(8); left > 0; left--) {
            ByteString key = KEYS.get(random.nextInt(KEYS.size()));
            if (random.nextInt(3) == 0) {
              txn.delete(key);
            } else {
              txn.put(key, utf8("v" + round), 0);
            }
          }
          txn.finishCommand();
          txn.commit();
        }
        long from = store.revision();
        if (round % 3 == 2) {
          try (WriteTxn txn = store.begin(1, ++index)) {
            txn.compact(from);
            txn.commit();
          }
          store.physicalCompaction(from).join();
        }
        putOtherKeys(store, ++index, 150);
        try (ReadView view = store.view()) {
          for (long start : List.of(from, Math.max(2, view.compactRevision()))) {
            List<RevisionBatch> whole = ModelRunner.replay(view, start, true);
            for (KeyRange range : ranges()) {
              assertEquals(
                  changes(whole, range), changes(replay(view, start, range), KeyRange.ALL));
            }
          }
        }
      }
    }
  }

  @Test
  void replayOfAKeyReadsOnlyItsRevisionsUnlessOneHidesAChange() {
    ByteString key = utf8("a");
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      putOtherKeys(store, 1, 1);
      putOtherKeys(store, 2, 2_000);
      StoreTestUtils.put(store, 3, "a", "v");
      putOtherKeys(store, 4, 2_000);
      try (ReadView view = store.view()) {
        assertEquals(List.of(2_003L), revisions(replay(view, 3, KeyRange.single(key))));
        assertEquals(List.of(), replay(view, 3, KeyRange.prefix(utf8("b"))));
      }

      try (WriteTxn txn = store.begin(1, 5)) {
        txn.put(utf8("b"), utf8("v"), 0);
        txn.delete(utf8("b"));
        txn.finishCommand();
        txn.commit();
      }
    }
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      putOtherKeys(store, 6, 2_000);
      try (ReadView view = store.view()) {
        KeyRange hidden = KeyRange.single(utf8("b"));
        assertEquals(2, changes(replay(view, 3, hidden), hidden).size());
        assertEquals(List.of(), replay(view, 4_005, hidden));
      }
    }
  }

  private static List<Long> revisions(List<RevisionBatch> batches) {
    return batches.stream().map(RevisionBatch::revision).toList();
  }

  /** Writes revisions that change none of {@link #KEYS}. */
  private static void putOtherKeys(MvccStore store, long index, int revisions) {
    try (WriteTxn txn = store.begin(1, index)) {
      for (int i = 0; i < revisions; i++) {
        txn.put(utf8("y"), utf8("v"), 0);
        txn.finishCommand();
      }
      txn.commit();
    }
  }

  private static void write(MvccStore store, long index, Random random) {
    try (WriteTxn batch = store.begin(1, index)) {
      for (int left = 1 + random.nextInt(4); left > 0; left--) {
        ByteString key = KEYS.get(random.nextInt(KEYS.size()));
        if (random.nextInt(3) == 0) {
          batch.delete(key);
        } else {
          batch.put(key, utf8("v".repeat(random.nextInt(HistoryCursor.MAX_SKIPPED_BYTES))), 0);
        }
      }
      batch.finishCommand();
      batch.commit();
    }
  }

  private static List<KeyRange> ranges() {
    List<KeyRange> ranges = new ArrayList<>();
    for (ByteString key : KEYS) {
      ranges.add(KeyRange.single(key));
      KEYS.forEach(end -> ranges.add(new KeyRange(key, end)));
    }
    return ranges;
  }

  private static List<Change> changes(List<RevisionBatch> batches, KeyRange range) {
    return batches.stream()
        .flatMap(batch -> batch.changes().stream())
        .filter(change -> range.contains(change.current().getKey()))
        .toList();
  }

  private static List<RevisionBatch> replay(ReadView view, long from, KeyRange range) {
    List<RevisionBatch> batches = new ArrayList<>();
    try (HistoryCursor cursor = view.history(from, new RangeFilter(range), Long.MAX_VALUE)) {
      while (cursor.next()) {
        batches.add(cursor.batch());
      }
      assertEquals(view.revision() + 1, cursor.position());
    }
    return batches;
  }

  private record RangeFilter(KeyRange span) implements EventFilter {
    @Override
    public List<KeyRange> ranges() {
      return List.of(span);
    }

    @Override
    public boolean matches(ByteString key, boolean deletion) {
      return span.contains(key);
    }

    @Override
    public boolean needsPrevKv(ByteString key, boolean deletion) {
      return true;
    }
  }
}
