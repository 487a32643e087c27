package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchSpec;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The dispatcher's CPU time must not depend on the hash codes of the watched keys. */
final class KeyHashCollisionTest {
  /** The target ratio is 2, plus a margin for JIT noise. Quadratic behavior exceeds 10. */
  private static final int MAX_RATIO = 4;

  private static final int ATTEMPTS = 3;
  private static final int WATCHERS = 8000;

  @Test
  void keysWithEqualHashCodes() {
    double ratio = Double.MAX_VALUE;
    cpuNanos("Bc");
    for (int i = 0; i < ATTEMPTS && ratio > MAX_RATIO; i++) {
      ratio = (double) cpuNanos("BB") / cpuNanos("Bc");
    }
    assertTrue(ratio <= MAX_RATIO, "colliding keys cost " + ratio + " times the CPU time");
  }

  /**
   * Measures watcher creation for keys made of the blocks "Aa" and {@code block}; "BB" has the same
   * hash code as "Aa".
   */
  private static long cpuNanos(String block) {
    List<WatchSpec> specs =
        IntStream.range(0, WATCHERS)
            .mapToObj(i -> Integer.toBinaryString(1 << 15 | i))
            .map(bits ->
                WatchTestHarness.watch(
                    WatchTestHarness.key(bits.replace("0", "Aa").replace("1", block)), 0))
            .toList();
    WatchTestHarness harness =
        new WatchTestHarness(WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()));
    VerifyingWatchClient client = harness.newClient();
    long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    specs.forEach(spec -> client.stream().create(spec));
    harness.runUntilIdle();
    long nanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before;
    assertEquals(WATCHERS, harness.store.stats().synced());
    return nanos;
  }
}
