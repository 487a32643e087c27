package io.tidemark.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.mvcc.model.MvccLimits;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A flush has all that was written before it, also while an earlier one is under way. */
class ConcurrentFlushTest {
  private static final int ROUNDS = 40;

  @TempDir Path directory;

  /** A put's flush has families that the next one hasn't, and that were flushed less often. */
  @Test
  void aCheckpointHasTheNewestEntry() {
    try (MvccStore store = MvccStore.open(directory.resolve("db"), MvccLimits.defaults())) {
      AtomicBoolean stop = new AtomicBoolean();
      CompletableFuture<Void> flusher =
          CompletableFuture.runAsync(
              () -> {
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
