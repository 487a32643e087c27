package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static io.tidemark.mvcc.StoreTestUtils.withFlushThresholds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a checkpoint holds the flushed writes and is consistent despite concurrent flushes and
 * compactions.
 */
@Tag("slow")
class CheckpointFilesTest {
  private static final int KEYS = 50;

  @TempDir Path directory;

  @Test
  void checkpointExcludesUnflushedWrites() {
    Path copy = directory.resolve("copy");
    try (MvccStore store = MvccStore.open(directory.resolve("db"), MvccLimits.defaults())) {
      put(store, 1);
      store.flush();
      put(store, 2);
      store.backend().checkpoint(copy);
    }
    assertStoreIsAtIndex(copy, 1);
  }

  @Test
  void checkpointsAreConsistentDuringFlushAndCompaction() {
    assertCheckpointsAreConsistent(8);
  }

  @Test
  @Tag("long")
  void manyCheckpointsAreConsistentDuringFlushAndCompaction() {
    assertCheckpointsAreConsistent(20);
  }

  private void assertCheckpointsAreConsistent(int checkpoints) {
    List<Long> indexes = new ArrayList<>();
    MvccLimits limits = withFlushThresholds(MvccLimits.defaults(), 1 << 20, KEYS);
    try (MvccStore store = MvccStore.open(directory.resolve("db"), limits)) {
      put(store, 1);
      AtomicBoolean stop = new AtomicBoolean();
      CompletableFuture<Void> writer =
          CompletableFuture.runAsync(() -> {
            for (long index = 2; !stop.get(); index++) {
              put(store, index);
            }
          });
      try {
        for (int i = 0; i < checkpoints; i++) {
          long before = store.applied().index();
          long copied = store.checkpoint(directory.resolve("copy" + i)).index();
          assertTrue(copied >= before, () -> copied + " is older than " + before);
          indexes.add(copied);
        }
      } finally {
        stop.set(true);
        writer.join();
      }
    }
    for (int i = 0; i < checkpoints; i++) {
      assertStoreIsAtIndex(directory.resolve("copy" + i), indexes.get(i));
    }
  }

  /** Asserts that all column families reflect the entry at {@code index}. */
  private static void assertStoreIsAtIndex(Path copy, long index) {
    try (MvccStore store = MvccStore.open(copy, MvccLimits.defaults());
        ReadView view = store.view()) {
      assertEquals(new LogPosition(1, index), view.applied());
      assertEquals(Math.min(KEYS, index), view.count(KeyRange.ALL, index + 1));
      assertEquals(index, ModelRunner.replay(view, 2, true).size());
      for (long at = Math.max(1, index - 2 * KEYS); at <= index; at++) {
        KeyValue kv = Objects.requireNonNull(view.get(utf8("k" + at % KEYS), at + 1));
        assertEquals(utf8("v" + at), kv.getValue());
      }
    }
  }

  private static void put(MvccStore store, long index) {
    try (WriteTxn txn = store.begin(1, index)) {
      txn.put(utf8("k" + index % KEYS), utf8("v" + index), 0);
      txn.finishCommand();
      txn.commit();
    }
  }
}
