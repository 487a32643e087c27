package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.model.WatchLimits;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * Tests that the apply thread's cost for {@code notify} does not depend on the number of watchers.
 */
final class NotifyAllocationTest {
  private static final int BATCHES = 500;
  private static final int ROUNDS = 5;

  @Test
  void notifyAllocationIsIndependentOfWatcherCount() {
    long none = bytesAllocated(0);
    long many = bytesAllocated(20_000);
    assertTrue(none < BATCHES * 200L, () -> "bytes for " + BATCHES + " batches: " + none);
    assertTrue(
        Math.abs(many - none) <= BATCHES, () -> none + " without, " + many + " with watchers");
  }

  /**
   * Returns the bytes that this thread allocates in {@code notify} while the dispatcher is not
   * running.
   */
  private static long bytesAllocated(int watchers) {
    WatchTestHarness harness =
        new WatchTestHarness(WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()));
    VerifyingWatchClient stream = harness.newClient();
    for (int i = 0; i < watchers; i++) {
      stream.stream().create(WatchTestHarness.watch(WatchTestHarness.key("k" + i % 100), 0));
    }
    harness.runUntilIdle();
    assertEquals(watchers, harness.store.stats().synced());
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long least = Long.MAX_VALUE; // Take the minimum, because the first round also loads classes.
    for (int round = 0; round < ROUNDS; round++) {
      List<List<RevisionBatch>> entries = new ArrayList<>();
      for (int i = 0; i < BATCHES; i++) {
        InMemoryWatchHistory.Op op = new InMemoryWatchHistory.Op("k" + i % 100, "v");
        entries.add(List.of(Objects.requireNonNull(harness.model.write(List.of(op)))));
      }
      long before = threads.getCurrentThreadAllocatedBytes();
      for (List<RevisionBatch> entry : entries) {
        harness.store.notify(entry);
      }
      long after = threads.getCurrentThreadAllocatedBytes();
      least = Math.min(least, after - before);
    }
    return least;
  }
}
