package io.tidemark.watch;

import java.util.Comparator;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * Sends periodic progress notifications to idle, synced watchers that set {@code progress_notify}.
 * Each stream has its own timer. As in etcd, the interval has up to 10% jitter, so that streams
 * opened together are not notified together.
 *
 * <p>Confined to the dispatcher thread.
 *
 * <p>See also etcd's {@code progressIfSync}.
 */
final class ProgressNotifier {
  private static final int JITTER_DIVISOR = 10;

  private final TreeSet<Tick> ticks =
      new TreeSet<>(
          // Compare by difference, because nanoTime values can overflow.
          Comparator.<Tick, Tick>comparing(
                  tick -> tick, (a, b) -> Long.signum(a.deadlineNanos - b.deadlineNanos))
              .thenComparingLong(tick -> tick.sequence));

  private final WatcherRegistry registry;
  private final long intervalNanos;
  private final SplittableRandom random;
  private long nextSequence;

  ProgressNotifier(WatcherRegistry registry, long intervalNanos, long seed) {
    this.registry = registry;
    this.intervalNanos = intervalNanos;
    this.random = new SplittableRandom(seed);
  }

  /** The next progress notification deadline of one stream. */
  record Tick(WatchStream stream, long sequence, long deadlineNanos) {}

  void add(WatchStream stream, long nowNanos) {
    if (stream.progressTick == null) {
      schedule(stream, nowNanos);
    }
  }

  void remove(WatchStream stream) {
    Tick tick = stream.progressTick;
    if (tick != null) {
      ticks.remove(tick);
      stream.progressTick = null;
    }
  }

  /**
   * Returns the nanoseconds until the next deadline, or {@code Long.MAX_VALUE} if there is none.
   */
  long idleNanos(long nowNanos) {
    return ticks.isEmpty() ? Long.MAX_VALUE : Math.max(0, ticks.first().deadlineNanos - nowNanos);
  }

  int runDueTicks(long nowNanos) {
    int work = 0;
    while (!ticks.isEmpty() && ticks.first().deadlineNanos - nowNanos <= 0) {
      WatchStream stream = ticks.first().stream;
      remove(stream);
      if (!stream.watchers.progressNotifyWatchers().isEmpty()) {
        progress(stream);
        schedule(stream, nowNanos);
      }
      work++;
    }
    return work;
  }

  private void progress(WatchStream stream) {
    long notifiedRevision = registry.notifiedRevision();
    for (Watcher watcher : stream.watchers.progressNotifyWatchers()) {
      boolean idle = !watcher.eventsSinceTick;
      watcher.eventsSinceTick = false;
      if (idle && watcher.canReportProgress(notifiedRevision)) {
        stream.sendQueue().enqueueProgress(watcher.queue(), notifiedRevision);
      }
    }
  }

  private void schedule(WatchStream stream, long nowNanos) {
    long jitter = random.nextLong(intervalNanos / JITTER_DIVISOR + 1);
    Tick tick = new Tick(stream, nextSequence++, nowNanos + intervalNanos + jitter);
    stream.progressTick = tick;
    ticks.add(tick);
  }
}
