package io.tidemark.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.mvcc.model.MvccLimits;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a flush covers all earlier writes, even while another flush is in progress. */
class ConcurrentFlushTest {
  private static final int ROUNDS = 40;

  @TempDir Path directory;

  /**
   * The flush after a put includes column families that the next flush does not, and their memtable
   * IDs are lower.
   */
  @Tag("large")
  @Test
  void aCheckpointHasTheNewestEntry() {
    try (MvccStore store = MvccStore.open(directory.resolve("db"), MvccLimits.defaults())) {
      AtomicBoolean stop = new AtomicBoolean();
      CompletableFuture<Void> flusher =
          CompletableFuture.runAsync(() -> {
            while (!stop.get()) {
              store.backend().flush();
            }
          });
      try {
        for (int round = 0; round < ROUNDS; round++) {
          StoreTestUtils.put(store, store.applied().index() + 1, "k" + round, "v");
          for (int entry = 0; entry < 200; entry++) {
            store.advance(1, store.applied().index() + 1);
          }
          assertEquals(store.applied(), store.checkpoint(directory.resolve("copy" + round)));
        }
      } finally {
        stop.set(true);
        flusher.join();
      }
    }
  }
}
