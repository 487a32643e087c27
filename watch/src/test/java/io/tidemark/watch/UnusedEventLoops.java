package io.tidemark.watch;

import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Stream;

/** Assigns streams in turn to the shards of a store that is stepped, and so submits no tasks. */
final class UnusedEventLoops {
  private final List<ScheduledExecutorService> loops;
  private int next;

  UnusedEventLoops(int count) {
    loops = Stream.generate(() -> Executors.newScheduledThreadPool(0)).limit(count).toList();
  }

  ScheduledExecutorService first() {
    return loops.get(0);
  }

  ScheduledExecutorService next() {
    return loops.get(next++ % loops.size());
  }
}
