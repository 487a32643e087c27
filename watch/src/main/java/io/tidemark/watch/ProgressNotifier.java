package io.tidemark.watch;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * Responds to progress requests, and sends periodic progress notifications to idle, synced watchers
 * that set {@code progress_notify}. Each stream has its own timer. As in etcd, the interval has up
 * to 10% jitter, so that streams opened together are not notified together.
 *
 * <p>Confined to the dispatcher thread.
 *
 * <p>See also etcd's {@code progressIfSync}.
 */
final class ProgressNotifier {
  private static final int JITTER_DIVISOR = 10;

  /** The minimum interval between two rounds of per-watcher progress responses on one stream. */
  private static final long MIN_PER_WATCHER_INTERVAL_NANOS = 100_000_000;

  /**
   * A progress request.
   *
   * @param revision the store's revision when it arrived
   * @param streamWide whether etcd would respond to it
   */
  private record Request(WatchStream stream, long revision, boolean streamWide) {}

  /** The requests whose revision has yet to be notified. The transport bounds their number. */
  private final Queue<Request> requests = new ArrayDeque<>();

  /** The number of responses that each stream gets as soon as all its watchers are synced. */
  private final Map<WatchStream, Integer> deferred = new LinkedHashMap<>();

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

  /** Handles a progress request that has arrived while the store was at {@code revision}. */
  void request(WatchStream stream, long revision, long nowNanos) {
    boolean streamWide = stream.watchers.respondsToProgressRequest(revision);
    WatchCounters counters = registry.counters;
    (streamWide ? counters.progressAllSent : counters.progressAllSkipped).increment();
    stream.pendingProgressRequests++;
    requests.add(new Request(stream, revision, streamWide));
    handleDueRequests(nowNanos);
  }

  /** Sends a number of stream-wide notifications once they are valid for the whole stream. */
  void defer(WatchStream stream, int count) {
    deferred.put(
        stream,
        Math.min(StreamCursor.MAX_UNSENT_REPLIES, deferred.getOrDefault(stream, 0) + count));
  }

  /** Offers the notifications that are due. */
  void run(long nowNanos) {
    if (registry.notifications.isEmpty()) {
      handleDueRequests(nowNanos);
      deferred.entrySet().removeIf(entry -> tryProgressAll(entry.getKey(), entry.getValue()));
      runDueTicks(nowNanos);
    }
  }

  private void handleDueRequests(long nowNanos) {
    while (!requests.isEmpty()
        && requests.element().revision <= registry.notifiedRevision()
        && registry.notifications.isEmpty()) {
      Request request = requests.remove();
      WatchStream stream = request.stream;
      stream.pendingProgressRequests--;
      stream.cursor.wakeTransport(); // which may be waiting to read the next request
      if (!request.streamWide) {
        progressEach(stream, nowNanos);
      } else if (!tryProgressAll(stream, 1)) {
        defer(stream, 1);
      }
    }
  }

  private boolean tryProgressAll(WatchStream stream, int count) {
    boolean valid = stream.watchers.canReportProgress(registry.notifiedRevision());
    if (valid) {
      stream.cursor.offerProgressAll(registry.notifiedRevision(), count);
    }
    return valid;
  }

  /** Notifies the synced watchers of a stream that gets no stream-wide notification. */
  private void progressEach(WatchStream stream, long nowNanos) {
    long notifiedRevision = registry.notifiedRevision();
    // A round visits every watcher on the event loop, so a very large stream gets fewer.
    long interval = MIN_PER_WATCHER_INTERVAL_NANOS * (1 + stream.watchers.activeCount() / 10_000);
    if (stream.watchers.tryAcquirePerWatcherProgress(nowNanos, interval)) {
      stream.watchers.forEach(watcher -> {
        if (watcher.canReportProgress(notifiedRevision)) {
          stream.cursor.offerProgress(watcher, notifiedRevision);
        }
      });
    }
  }

  void remove(WatchStream stream) {
    deferred.remove(stream);
    removeTick(stream);
  }

  private void removeTick(WatchStream stream) {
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

  private void runDueTicks(long nowNanos) {
    while (!ticks.isEmpty() && ticks.first().deadlineNanos - nowNanos <= 0) {
      WatchStream stream = ticks.first().stream;
      removeTick(stream);
      if (!stream.watchers.progressNotifyWatchers().isEmpty()) {
        progress(stream);
        schedule(stream, nowNanos);
      }
    }
  }

  private void progress(WatchStream stream) {
    long notifiedRevision = registry.notifiedRevision();
    for (Watcher watcher : stream.watchers.progressNotifyWatchers()) {
      boolean idle = !watcher.eventsSinceTick;
      watcher.eventsSinceTick = false;
      if (idle && watcher.canReportProgress(notifiedRevision)) {
        stream.cursor.offerProgress(watcher, notifiedRevision);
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
