package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchLimits;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests the state that the shards of one store share. */
final class WatchShardTest {
  private static final KeyRange A = WatchTestHarness.key("a");

  private static WatchTestHarness twoShards(WatchLimits limits) {
    return new WatchTestHarness(limits, new InMemoryWatchHistory(), 2);
  }

  @Test
  void ringAndNotifiedRevisionFollowTheSlowestShard() {
    WatchTestHarness harness = twoShards(WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()));
    harness.newClient();
    assertEquals(1, harness.store.dispatchers().size());
    harness.newClient();
    for (int i = 0; i < 10; i++) {
      harness.put("a", "x".repeat(200_000));
      harness.store.dispatchers().get(0).doWork();
    }
    assertEquals(1, harness.store.notifiedRevision());
    assertEquals(10, harness.store.stats().ringRevisions());
    harness.runUntilIdle();
    assertEquals(11, harness.store.notifiedRevision());
  }

  @Test
  void permissionChangeReachesEveryShard() {
    WatchTestHarness harness = twoShards(WatchTestHarness.SMALL_LIMITS);
    AtomicBoolean permitted = new AtomicBoolean(true);
    for (int i = 0; i < 2; i++) {
      harness
          .newStream("client", range -> permitted.get() ? null : "denied", () -> {})
          .create(WatchTestHarness.watch(A, 0));
    }
    harness.runUntilIdle();
    assertEquals(2, harness.store.stats().watchers());
    permitted.set(false);
    harness.store.permissionsChanged();
    harness.runUntilIdle();
    assertEquals(0, harness.store.stats().watchers());
  }
}
