package io.tidemark.watch;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Generates random writes, watch requests and limits over 12 keys. */
final class RandomWatchWorkload {
  private static final int KEYS = 12;

  private final Random random;

  RandomWatchWorkload(Random random) {
    this.random = random;
  }

  /** Returns limits small enough that every cache, batch and ring sometimes fills up. */
  WatchLimits limits() {
    return new WatchLimits(
        random.nextBoolean() ? 1 << 20 : 2_000,
        8 << random.nextInt(4),
        1_000 << random.nextInt(8),
        random.nextInt(4) == 0 ? 6_000 : 1 << 20,
        300 << random.nextInt(3),
        1 + random.nextInt(8),
        200 << random.nextInt(3),
        Duration.ofMillis(500),
        Duration.ZERO);
  }

  /** Returns the number of shards of a store, from 1 to 3. */
  int shards() {
    return 1 + random.nextInt(3);
  }

  /** Returns one of the store's shards, so that they run at different speeds. */
  WatchDispatcher shardOf(WatchableStore store) {
    List<WatchDispatcher> shards = store.dispatchers();
    return shards.get(random.nextInt(shards.size()));
  }

  /** Returns the operations of one command, on distinct keys. */
  List<InMemoryWatchHistory.Op> ops() {
    List<InMemoryWatchHistory.Op> ops = new ArrayList<>();
    int count = random.nextInt(10) == 0 ? 1 + random.nextInt(KEYS) : 1;
    for (int i = 0; i < count; i++) {
      String key = key();
      boolean taken = ops.stream().anyMatch(op -> op.key().equals(key));
      if (!taken) {
        boolean delete = random.nextInt(4) == 0;
        ops.add(new InMemoryWatchHistory.Op(key, delete ? null : "x".repeat(random.nextInt(60))));
      }
    }
    return ops;
  }

  /**
   * Returns a spec with a current, future, past or invalid start revision, or one near the compact
   * revision.
   */
  WatchSpec spec(WatchHistory member) {
    long now = member.revision();
    long start =
        switch (random.nextInt(5)) {
          case 0, 1 -> 0;
          case 2 -> now + random.nextInt(12);
          case 3 -> Math.max(1, member.compactRevision() - 1 + random.nextInt(3));
          default -> 1 + random.nextInt((int) now);
        };
    if (random.nextInt(40) == 0) {
      start = -1;
    }
    long id = random.nextInt(3) == 0 ? 1 + random.nextInt(6) : 0;
    return spec(start, id, random.nextInt(3) == 0);
  }

  WatchSpec spec(long start, long id, boolean fragment) {
    return new WatchSpec(
        range(),
        start,
        id,
        random.nextInt(3) == 0,
        random.nextInt(6) == 0,
        random.nextInt(6) == 0,
        random.nextBoolean(),
        fragment,
        WatchOptions.DEFAULT);
  }

  private KeyRange range() {
    String low = key();
    return switch (random.nextInt(4)) {
      case 0 -> WatchTestHarness.key(low);
      case 1 -> WatchTestHarness.range("k", "l");
      case 2 -> KeyRange.from(WatchTestHarness.bytes(low));
      default -> WatchTestHarness.range(low, key());
    };
  }

  private String key() {
    return "k" + (char) ('a' + random.nextInt(KEYS));
  }
}
