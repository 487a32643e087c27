package io.tidemark.watch;

import io.tidemark.common.flow.FairQueue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.model.WatchStreamRequest;
import io.tidemark.watch.runtime.WorkerLoop;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;

/**
 * The event loop that owns the watchers of one shard. Each iteration handles stream requests,
 * collects completed catch-up tasks, notifies synced watchers, calls {@code syncWatchers} and sends
 * due progress notifications. Each step is bounded, so that none starves the others.
 *
 * <p>Confined to the dispatcher thread, except for {@link #schedule}, {@link #lister}, {@link
 * #onCompaction}, {@link #permissionsChanged} and {@link #restore}, which other threads call.
 */
final class WatchDispatcher implements WorkerLoop.Worker {
  private static final int MAX_STREAMS_PER_ITERATION = 256;
  private static final int MAX_REQUESTS_PER_ITERATION = 1_024;
  private static final int MAX_REQUESTS_PER_STREAM = 64;

  private final RevisionRing ring;
  private final WatchHistory watchHistory;
  private final WatcherRegistry registry;
  private final WatchPermissionChecker permissionChecker;
  private final SyncedWatcherNotifier notifier;
  private final UnsyncedWatcherSyncer syncer;
  private final WatchRequestHandler requestHandler;
  private final ProgressNotifier progressNotifier;
  private final LongSupplier nanoClock;

  /** Passes streams from other threads to {@link #readyStreams}. */
  private final Queue<WatchStream> scheduledStreams = new ConcurrentLinkedQueue<>();

  /** Streams with pending work, charged by requests. Each is in at most one of the two queues. */
  private final FairQueue<WatchStream> readyStreams = new FairQueue<>();

  final WatcherLister lister = new WatcherLister();

  private volatile long compactRevision;
  private volatile long restoresRequested;
  private volatile long restoresHandled;

  WatchDispatcher(
      UnsyncedWatcherSyncer.Dependencies dependencies,
      LongSupplier nanoClock,
      CatchUpWorker catchUpWorker) {
    this.ring = dependencies.ring();
    this.watchHistory = dependencies.watchHistory();
    this.nanoClock = nanoClock;
    this.registry = new WatcherRegistry(dependencies);
    EventSender sender = new EventSender(dependencies.limits(), dependencies.counters());
    this.permissionChecker = new WatchPermissionChecker(registry);
    this.notifier = new SyncedWatcherNotifier(registry, sender, permissionChecker, dependencies);
    this.syncer =
        new UnsyncedWatcherSyncer(registry, sender, permissionChecker, dependencies, catchUpWorker);
    long seed = nanoClock.getAsLong();
    this.progressNotifier =
        new ProgressNotifier(registry, dependencies.limits().progressInterval().toNanos(), seed);
    this.requestHandler =
        new WatchRequestHandler(registry, dependencies, progressNotifier, permissionChecker);
  }

  /**
   * Queues a stream for processing because it has new requests, its send queue has drained, or it
   * was closed.
   */
  void schedule(WatchStream stream) {
    scheduledStreams.add(stream);
  }

  /** Records a new compact revision. Called on the apply thread. */
  void onCompaction(long revision) {
    compactRevision = Math.max(compactRevision, revision);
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
    restoresRequested++;
  }

  /**
   * Returns whether the store was replaced and the synced watchers have not been moved to the
   * unsynced state yet.
   */
  boolean isRestorePending() {
    return restoresRequested != restoresHandled;
  }

  long notifiedRevision() {
    return registry.notifiedRevision();
  }

  @Override
  public long idleNanos() {
    long now = nanoClock.getAsLong();
    return Math.min(progressNotifier.idleNanos(now), registry.unsynced().nanosUntilRelease(now));
  }

  @Override
  public int doWork() {
    long now = nanoClock.getAsLong();
    int work = handleRestore();
    registry.compact(compactRevision);
    work += processStreams(now);
    work += syncer.processCompletedTasks();
    work += notifier.notifySynced();
    registry.unsynced().releaseDeferred(now);
    work += syncer.syncWatchers();
    work += progressNotifier.runDueTicks(now);
    work += lister.runNext(registry);
    return work;
  }

  private int handleRestore() {
    long count = restoresRequested;
    if (count == restoresHandled) {
      return 0;
    }
    registry.compact(watchHistory.compactRevision());
    registry.markUnsynced(ring.newestRevision(), KeyRange.ALL);
    restoresHandled = count;
    return 1;
  }

  private int processStreams(long now) {
    int processed = 0;
    int requests = 0;
    while (processed < MAX_STREAMS_PER_ITERATION && requests < MAX_REQUESTS_PER_ITERATION) {
      takeScheduledStreams();
      WatchStream stream = readyStreams.poll();
      if (stream == null) {
        break;
      }
      processed++;
      stream.clearScheduled();
      int handled = processStream(stream, now);
      requests += handled;
      takeScheduledStreams(); // A flow is charged only while it is queued.
      readyStreams.charge(stream.flow(), handled);
    }
    return processed;
  }

  private void takeScheduledStreams() {
    for (WatchStream stream = scheduledStreams.poll();
        stream != null;
        stream = scheduledStreams.poll()) {
      readyStreams.add(stream.flow(), stream, 1);
    }
  }

  /** Returns the number of requests handled. */
  private int processStream(WatchStream stream, long now) {
    if (stream.isClosed()) {
      requestHandler.closeStream(stream);
      return 0;
    }
    if (stream.getAndClearDrained()) {
      registry.moveVictims(stream.watchers);
    }
    for (int i = 0; i < MAX_REQUESTS_PER_STREAM; i++) {
      WatchStreamRequest request = stream.pollRequest();
      if (request == null) {
        stream.checkFinished();
        return i;
      }
      requestHandler.handle(stream, request, now);
    }
    stream.rescheduleIfRequestsPending();
    return MAX_REQUESTS_PER_STREAM;
  }
}
