package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the heap use of an idle watcher, including its 20-byte keys and excluding its stream. */
@Tag("slow")
final class IdleWatcherMemoryTest {
  private static final int STREAMS = 20;
  private static final int WATCHERS = 100_000;
  private static final long MAX_BYTES_PER_WATCHER = 350;

  @Test
  void watcherOnDistinctKeyStaysWithinLimit() {
    check(i -> WatchTestHarness.key(text(i)));
  }

  @Test
  void watcherOnSharedRangeStaysWithinLimit() {
    check(i -> WatchTestHarness.range(text(i % 10), text(i % 10 + 1)));
  }

  private static String text(int i) {
    return String.format("registry/pods/%06d", i);
  }

  private static void check(IntFunction<KeyRange> ranges) {
    WatchTestHarness harness =
        new WatchTestHarness(WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()));
    List<WatchStream> streams = new ArrayList<>();
    for (int i = 0; i < STREAMS; i++) {
      streams.add(harness.newStream("", WatchAuthorizer.ALLOW_ALL, () -> {}));
    }
    long before = usedHeapBytes();
    for (int i = 0; i < WATCHERS; i++) {
      streams.get(i % STREAMS).create(WatchTestHarness.watch(ranges.apply(i), 0));
    }
    harness.runUntilIdle();
    for (WatchStream stream : streams) {
      for (WatchMessage message = stream.poll(Integer.MAX_VALUE);
          message != null;
          message = stream.poll(Integer.MAX_VALUE)) {
        assertTrue(message instanceof WatchMessage.Created);
      }
    }
    long bytesPerWatcher = (usedHeapBytes() - before) / WATCHERS;
    assertEquals(WATCHERS, harness.store.stats().synced());
    assertTrue(
        bytesPerWatcher <= MAX_BYTES_PER_WATCHER,
        () -> "bytes per idle watcher: " + bytesPerWatcher);
  }

  /**
   * The serial collector leaves some dead objects in place, except in every fourth full collection.
   */
  private static long usedHeapBytes() {
    long least = Long.MAX_VALUE;
    for (int i = 0; i < 4; i++) {
      System.gc();
      least = Math.min(least, ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
    }
    return least;
  }
}
