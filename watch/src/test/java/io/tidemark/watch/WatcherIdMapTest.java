package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchSpec;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

final class WatcherIdMapTest {
  /** Uses ID patterns that would collide under a fixed hash function. */
  @Test
  void clientChosenIdsAreEvenlyDistributed() {
    WatchTestHarness harness = new WatchTestHarness(WatchTestHarness.SMALL_LIMITS);
    WatchStream stream = harness.newStream("", WatchAuthorizer.ALLOW_ALL, () -> {});
    WatchSpec spec = WatchTestHarness.watch(WatchTestHarness.key("a"), 0);
    List<LongUnaryOperator> choices =
        List.of(x -> x, x -> x << 32, x -> (x << 32) | x, x -> x * 0x9E3779B97F4A7C15L);
    for (LongUnaryOperator choice : choices) {
      WatcherIdMap table = new WatcherIdMap(7);
      for (long x = 1; x <= 20_000; x++) {
        table.put(new Watcher(stream, choice.applyAsLong(x), spec, x, 1));
      }
      assertTrue(
          table.longestProbeSequence() < 300,
          () -> "longest probe sequence: " + table.longestProbeSequence());
    }
  }

  @Test
  void behavesLikeHashMap() {
    WatchTestHarness harness = new WatchTestHarness(WatchTestHarness.SMALL_LIMITS);
    WatchStream stream = harness.newStream("", WatchAuthorizer.ALLOW_ALL, () -> {});
    WatchSpec spec = WatchTestHarness.watch(WatchTestHarness.key("a"), 0);
    for (int seed = 1; seed <= 50; seed++) {
      Random random = new Random(seed);
      Map<Long, Watcher> expected = new HashMap<>();
      WatcherIdMap table = new WatcherIdMap(seed);
      for (int step = 0; step < 2_000; step++) {
        // Mix small IDs, as the server assigns them, with arbitrary ones, as clients may choose.
        long id = random.nextInt(4) == 0 ? random.nextLong() & ~63L : random.nextInt(200);
        if (random.nextBoolean()) {
          assertSame(expected.remove(id), table.remove(id), "seed " + seed);
        } else if (!table.contains(id)) {
          Watcher watcher = new Watcher(stream, id, spec, step, 1);
          expected.put(id, watcher);
          table.put(watcher);
        }
        assertSame(expected.get(id), table.get(id), "seed " + seed);
      }
      Set<Watcher> visited = new HashSet<>();
      table.forEach(visited::add);
      assertEquals(new HashSet<>(expected.values()), visited, "seed " + seed);
    }
  }
}
