package io.tidemark.watch;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.model.WatchStreamRequest;
import io.tidemark.watch.runtime.WorkerLoop;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The one owner of all watchers. Each turn it carries out requests, takes in finished catch-up
 * jobs, hands new revisions to the synced watchers in order, starts new jobs and runs due ticks;
 * everything bounded, so that nothing waits long for anything else.
 *
 * <p>Thread: dispatcher; {@link #schedule}, {@link #slowestWatchers}, {@link #onCompaction} and
 * {@link #restore} any.
 */
final class WatchDispatcher implements WorkerLoop.Worker {
  private static final int MAX_STREAMS_PER_ITERATION = 256;
  private static final int MAX_REQUESTS_PER_STREAM = 64;
  private static final int MAX_SLOW_WATCHERS_REPORTED = 20;

  private final RevisionRing ring;
  private final WatchHistory watchHistory;
  private final WatcherRegistry registry;
  private final WatchPermissionChecker permissionChecker;
  private final SyncedWatcherNotifier notifier;
  private final UnsyncedWatcherSyncer syncer;
  private final WatchRequestHandler requestHandler;
  private final ProgressNotifier progressNotifier;
  private final LongSupplier nanoClock;

  /** Streams to look at; each is in here at most once. */
  private final Queue<WatchStream> readyStreams = new ConcurrentLinkedQueue<>();

  /** The open question for the slowest watchers; whoever asks meanwhile shares its answer. */
  private final AtomicReference<@Nullable CompletableFuture<List<SlowWatcherInfo>>>
      slowWatchersRequest = new AtomicReference<>();

  private volatile long compactRevision;
  private volatile long restoresRequested;
  private volatile long restoresHandled;

  WatchDispatcher(
      UnsyncedWatcherSyncer.Dependencies dependencies,
      LongSupplier nanoClock,
      CatchUpQueue catchUpQueue,
      Runnable onTaskSubmitted) {
    this.ring = dependencies.ring();
    this.watchHistory = dependencies.watchHistory();
    this.nanoClock = nanoClock;
    this.registry =
        new WatcherRegistry(watchHistory, dependencies.counters(), ring.newestRevision());
    EventSender sender = new EventSender(dependencies.limits(), dependencies.counters());
    this.permissionChecker = new WatchPermissionChecker(registry);
    this.notifier =
        new SyncedWatcherNotifier(ring, registry, sender, permissionChecker, dependencies.limits());
    this.syncer =
        new UnsyncedWatcherSyncer(
            registry, sender, permissionChecker, dependencies, catchUpQueue, onTaskSubmitted);
    long seed = nanoClock.getAsLong();
    this.progressNotifier =
        new ProgressNotifier(registry, dependencies.limits().progressInterval().toNanos(), seed);
    this.requestHandler =
        new WatchRequestHandler(registry, dependencies, progressNotifier, permissionChecker);
  }

  /** A stream has requests, drained or closed. */
  void schedule(WatchStream stream) {
    readyStreams.add(stream);
  }

  /** Answered in the next turn, by this thread. */
  CompletableFuture<List<SlowWatcherInfo>> slowestWatchers() {
    CompletableFuture<List<SlowWatcherInfo>> created = new CompletableFuture<>();
    CompletableFuture<List<SlowWatcherInfo>> pending =
        slowWatchersRequest.compareAndExchange(null, created);
    return pending == null ? created : pending;
  }

  /** Thread: apply. */
  void onCompaction(long revision) {
    compactRevision = Math.max(compactRevision, revision);
  }

  /** Thread: apply. */
  void permissionsChanged() {
    permissionChecker.requestCheck();
  }

  /** Thread: apply; the ring was reset before. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
  void restore() {
    restoresRequested++;
  }

  /** The store was swapped and the watchers were not moved yet: none of them is fed live. */
  boolean isRestorePending() {
    return restoresRequested != restoresHandled;
  }

  long notifiedRevision() {
    return registry.notifiedRevision();
  }

  @Override
  public long idleNanos() {
    return progressNotifier.idleNanos(nanoClock.getAsLong());
  }

  @Override
  public int doWork() {
    long now = nanoClock.getAsLong();
    int work = handleRestore();
    registry.compact(compactRevision);
    work += processStreams(now);
    work += syncer.processCompletedTasks();
    work += notifier.notifySynced();
    work += syncer.syncWatchers();
    work += progressNotifier.runDueTicks(now);
    work += reportSlowWatchers();
    return work;
  }

  private int reportSlowWatchers() {
    CompletableFuture<List<SlowWatcherInfo>> pending = slowWatchersRequest.getAndSet(null);
    if (pending == null) {
      return 0;
    }
    pending.complete(registry.unsynced().slowest(MAX_SLOW_WATCHERS_REPORTED));
    return 1;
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
    while (processed < MAX_STREAMS_PER_ITERATION) {
      WatchStream stream = readyStreams.poll();
      if (stream == null) {
        break;
      }
      processed++;
      stream.clearScheduled();
      processStream(stream, now);
    }
    return processed;
  }

  private void processStream(WatchStream stream, long now) {
    if (stream.isClosed()) {
      requestHandler.closeStream(stream);
      return;
    }
    if (stream.getAndClearDrained()) {
      registry.moveVictims(stream.watchers);
    }
    for (int i = 0; i < MAX_REQUESTS_PER_STREAM; i++) {
      WatchStreamRequest request = stream.pollRequest();
      if (request == null) {
        return;
      }
      requestHandler.handle(stream, request, now);
    }
    stream.rescheduleIfRequestsPending();
  }
}
