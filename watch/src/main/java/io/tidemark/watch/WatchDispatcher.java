package io.tidemark.watch;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.history.RetainedHistory;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * Owns the watchers of one shard. Each iteration moves victims, collects completed catch-up tasks,
 * notifies synced watchers, calls {@code syncWatchers} and sends due progress notifications. Each
 * step is bounded, so that none starves the others or the other calls of the event loop.
 *
 * <p>Confined to the shard's event loop, which this package calls the dispatcher thread, except
 * where a method says otherwise.
 */
final class WatchDispatcher {

  private final RevisionRing ring;
  private final WatchHistory watchHistory;
  private final WatcherRegistry registry;
  private final WatchPermissionChecker permissionChecker;
  private final SyncedWatcherNotifier notifier;
  private final UnsyncedWatcherSyncer syncer;

  private final ProgressNotifier progressNotifier;
  private final LongSupplier nanoClock;

  /** The streams whose victims may resume. Each is added once for each time that it was full. */
  private final Queue<WatchStream> drainedStreams = new ConcurrentLinkedQueue<>();

  final WatchRequestHandler requestHandler;

  final WatcherLister lister = new WatcherLister();

  private final AtomicInteger streams = new AtomicInteger();
  private volatile long restoresRequested;
  private volatile long restoresHandled;

  WatchDispatcher(
      UnsyncedWatcherSyncer.Dependencies dependencies,
      LongSupplier nanoClock,
      CatchUpWorker catchUpWorker,
      RetainedHistory retained) {
    this.ring = dependencies.ring();
    this.watchHistory = dependencies.watchHistory();
    this.nanoClock = nanoClock;
    this.registry = new WatcherRegistry(dependencies, retained, nanoClock.getAsLong());
    EventSender sender = new EventSender(dependencies.limits(), dependencies.counters());
    this.permissionChecker = new WatchPermissionChecker(registry);
    this.notifier = new SyncedWatcherNotifier(registry, sender, permissionChecker, dependencies);
    this.syncer =
        new UnsyncedWatcherSyncer(registry, sender, permissionChecker, dependencies, catchUpWorker);
    long seed = nanoClock.getAsLong();
    this.progressNotifier =
        new ProgressNotifier(
            registry,
            dependencies.counters(),
            dependencies.limits().progressInterval().toNanos(),
            seed);
    this.requestHandler =
        new WatchRequestHandler(
            registry, dependencies, progressNotifier, permissionChecker, nanoClock);
  }

  void onStreamOpened() {
    if (streams.getAndIncrement() == 0) {
      // A shard without streams is not signaled for new revisions.
      registry.advanceNotifiedRevision(ring.newestRevision());
    }
  }

  void onStreamClosed() {
    streams.decrementAndGet();
  }

  /** Thread-safe. */
  boolean hasStreams() {
    return streams.get() > 0;
  }

  /** Has the next iteration move the victims of a stream. Thread-safe. */
  void onDrained(WatchStream stream) {
    drainedStreams.add(stream);
  }

  /** Thread-safe. */
  RetainedHistory retained() {
    return registry.retained();
  }

  /** Requests a permission check of all watchers. Called on the apply thread. */
  void permissionsChanged() {
    permissionChecker.requestCheck();
  }

  /**
   * Signals that a Raft snapshot replaced the store. Called on the apply thread, after the cache of
   * recent revisions was cleared.
   */
  @SuppressWarnings("NonAtomicVolatileUpdate") // Only the apply thread writes.
  void restore() {
    retained().reset(watchHistory.compactRevision());
    restoresRequested++;
  }

  /**
   * Returns whether the store was replaced and the synced watchers have not been moved to the
   * unsynced state yet.
   */
  boolean isRestorePending() {
    return restoresRequested != restoresHandled;
  }

  /** Thread-safe. */
  long notifiedRevision() {
    return registry.notifiedRevision();
  }

  /** Returns the time until the next timed work, or the maximum if there is none. */
  long idleNanos() {
    long now = nanoClock.getAsLong();
    return Math.min(
        progressNotifier.idleNanos(now),
        Math.min(registry.unsynced().nanosUntilRelease(now), registry.nanosUntilStallCheck(now)));
  }

  /** Runs one iteration and returns the amount of work done, or 0 if there was none. */
  int doWork() {
    long now = nanoClock.getAsLong();
    registry.compact(now);
    int work = handleRestore();
    for (WatchStream stream = drainedStreams.poll();
        stream != null;
        stream = drainedStreams.poll()) {
      registry.moveVictims(stream);
    }
    work += registry.transitions.runSome();
    work += syncer.processCompletedTasks();
    work += notifier.notifySynced();
    registry.unsynced().releaseDeferred(now);
    work += syncer.syncWatchers();
    progressNotifier.run(now);
    work += lister.runNext(registry);
    return work;
  }

  private int handleRestore() {
    long count = restoresRequested;
    if (count == restoresHandled || !registry.notifications.isEmpty()) {
      return 0;
    }

    registry.markUnsynced(ring.newestRevision(), KeyRange.ALL);
    restoresHandled = count;
    return 1;
  }
}
