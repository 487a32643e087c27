package io.tidemark.watch;

import java.util.Comparator;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * Tells idle watchers that asked for it how far they are, once per interval and stream. A stream's
 * interval is longer by up to a tenth, so that streams opened together don't tick together.
 *
 * <p>Thread: dispatcher.
 */
final class ProgressNotifier {
  private static final int JITTER_DIVISOR = 10;

  private final TreeSet<Tick> ticks =
      new TreeSet<>(
          // Differences, as nanosecond clocks may overflow.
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

  /** One stream's next tick. */
  static final class Tick {
    private final WatchStream stream;
    private final long sequence;
    private final long deadlineNanos;

    private Tick(WatchStream stream, long sequence, long deadlineNanos) {
      this.stream = stream;
      this.sequence = sequence;
      this.deadlineNanos = deadlineNanos;
    }
  }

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

  /** Nanoseconds until the next tick. */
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
