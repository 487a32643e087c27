package io.tidemark.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.model.MvccLimits;
import java.nio.file.Path;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the backup scan of a compacted store, which can be slow, can be throttled and
 * cancelled.
 */
final class BackupCursorTest {
  private static final int KEYS = 640;

  @TempDir Path directory;
  private MvccStore store;

  @BeforeEach
  void fill() throws Exception {
    store = MvccStore.open(directory.resolve("db"), MvccLimits.defaults());
    for (int i = 1; i <= KEYS; i++) {
      StoreTestUtils.put(store, i, "k" + i, "v");
    }
    StoreTestUtils.compact(store, KEYS + 1, store.revision());
    store.physicalCompaction(store.revision()).get(60, TimeUnit.SECONDS);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void callsThrottleEveryFewKeys() {
    AtomicInteger pauses = new AtomicInteger();
    try (ReadView view = store.view();
        BackupCursor records = view.backupCursor(pauses::incrementAndGet)) {
      for (int i = 0; i < KEYS; i++) {
        assertNotNull(records.next());
      }
      assertNull(records.next());
      assertEquals(KEYS / 64, pauses.get());
    }
  }

  @Test
  void throttleCanCancelTheScan() {
    Runnable cancel =
        () -> {
          throw new CancellationException();
        };
    try (ReadView view = store.view();
        BackupCursor records = view.backupCursor(cancel)) {
      assertThrows(
          CancellationException.class,
          () -> {
            for (int i = 0; i < 64; i++) {
              assertNotNull(records.next());
            }
          });
    }
    store.close();
    assertTrue(store.released().isDone());
  }
}
