package io.tidemark.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.mvcc.compaction.CompactionListener;
import io.tidemark.mvcc.model.MvccLimits;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the store reports its compaction backlog. */
@Tag("slow")
class CompactionPressureTest {
  @Test
  @Timeout(60)
  void pressureFollowsTheLevel0Files(@TempDir Path directory) {
    try (MvccStore store =
        MvccStore.openWithoutAutoCompaction(
            directory, MvccLimits.defaults(), "store", CompactionListener.NONE)) {
      for (int index = 1; index <= 40; index++) {
        StoreTestUtils.put(store, index, "key", "value");
        store.flush();
      }
      assertEquals(40, store.storageStats().level0Files());
      awaitPressure(store, 0.25);
      store.enableAutoCompaction();
      awaitPressure(store, 0);
    }
  }

  private static void awaitPressure(MvccStore store, double expected) {
    while (store.compactionPressure() != expected && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(10_000_000);
    }
  }
}
