package io.tidemark.watch;

import com.google.common.primitives.Longs;
import io.tidemark.common.flow.ReadAheadCache;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.history.RetainedHistory;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Owns the watchers of one shard: the streams of one event loop's connections, so that their
 * requests and responses never change threads.
 *
 * <p>Requests are handled as they arrive. Each iteration evicts cached events, collects completed
 * catch-up tasks, notifies synced watchers, calls {@code syncWatchers} and sends due progress
 * notifications. Each step is bounded, so that none starves the others or the other calls of the
 * event loop.
 *
 * <p>Confined to the shard's event loop, which this package calls the dispatcher thread, except
 * where a method says otherwise.
 */
final class WatchDispatcher {
  private static final String EMPTY_RANGE = "mvcc: watcher range is empty";
  private static final String DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";
  private static final String COMPACTED = "etcdserver: mvcc: required revision has been compacted";
  private static final long RETAINED_HISTORY_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * A watcher that is fewer revisions behind does not wait for others. It has little to scan, and
   * usually follows a read, like that of a client which waits for a lock.
   */
  static final int MIN_RESUME_REVISIONS = 256;

  private final ScheduledExecutorService eventLoop;
  private final RevisionRing ring;
  private final WatchHistory watchHistory;
  private final WatchPermissionChecker permissionChecker;
  private final SyncedWatcherNotifier notifier;
  private final UnsyncedWatcherSyncer syncer;
  private final ProgressNotifier progressNotifier;
  private final Executor catchUpThreads;
  private final long resumeIntervalNanos;
  private final LongSupplier nanoClock;
  private final BooleanSupplier isRunning;
  private final Consumer<Throwable> onFatalError;
  private final Runnable iteration = this::runIteration;

  /** The signals that no idle iteration has followed. An iteration is scheduled unless it is 0. */
  private final AtomicLong signals = new AtomicLong();

  final WatcherRegistry registry;
  final WatcherLister lister = new WatcherLister();

  private final AtomicInteger streams = new AtomicInteger();
  private volatile long restoresRequested;
  private volatile long restoresHandled;
  private long nextSequence;
  private @Nullable ScheduledFuture<?> timer;

  /**
   * Creates a dispatcher at the ring's newest revision.
   *
   * @param catchUpThreads runs what may block on disk I/O
   * @param isRunning whether to schedule work; tests step the dispatcher instead
   */
  WatchDispatcher(
      ScheduledExecutorService eventLoop,
      Executor catchUpThreads,
      UnsyncedWatcherSyncer.Dependencies dependencies,
      long maxCachedBytes,
      LongSupplier nanoClock,
      BooleanSupplier isRunning,
      Consumer<Throwable> onFatalError) {
    this.eventLoop = eventLoop;
    this.isRunning = isRunning;
    this.onFatalError = onFatalError;
    this.resumeIntervalNanos = dependencies.limits().resumeInterval().toNanos();
    this.ring = dependencies.ring();
    this.watchHistory = dependencies.watchHistory();
    this.nanoClock = nanoClock;
    this.catchUpThreads = catchUpThreads;
    RetainedHistory retained = new RetainedHistory(watchHistory.compactRevision());
    this.registry =
        new WatcherRegistry(
            dependencies, retained, new ReadAheadCache(() -> maxCachedBytes, nanoClock));
    this.permissionChecker = new WatchPermissionChecker(registry);
    this.notifier = new SyncedWatcherNotifier(registry, permissionChecker, dependencies);
    this.syncer =
        new UnsyncedWatcherSyncer(
            registry, permissionChecker, dependencies, this::startCatchUpWorker);
    long seed = nanoClock.getAsLong();
    this.progressNotifier =
        new ProgressNotifier(registry, dependencies.limits().progressInterval().toNanos(), seed);
  }

  void onStreamOpened() {
    registry.counters.streams.incrementAndGet();
    if (streams.getAndIncrement() == 0) {
      // A shard without streams is not signaled for new revisions.
      registry.advanceNotifiedRevision(ring.newestRevision());
    }
  }

  /** Has the next iterations cancel the watchers of a closed stream. */
  void onStreamClosed(WatchStream stream) {
    registry.counters.streams.decrementAndGet();
    progressNotifier.remove(stream);
    permissionChecker.remove(stream);
    List<Watcher> watchers = new ArrayList<>();
    stream.watchers.forEach(watchers::add);
    registry.transitions.add(watchers, registry::cancel, streams::decrementAndGet);
    signal();
  }

  /** Creates or rejects a watcher. */
  void create(WatchStream stream, WatchSpec spec) {
    String rejectionReason = rejectionReason(stream, spec);
    if (rejectionReason != null) {
      reject(stream, rejectionReason);
      return;
    }
    long nowNanos = nanoClock.getAsLong();
    registry.compact();
    // Read the revision once for both the header and minRev, so that the watcher receives exactly
    // the events after the header's revision.
    long revision = watchHistory.revision();
    long start = spec.startRevision();
    long id = spec.watchId() == 0 ? stream.watchers.allocateId() : spec.watchId();
    long minRev = start == 0 ? revision + 1 : start;
    Watcher watcher = new Watcher(stream, id, spec, nextSequence++, minRev);
    watcher.raiseMinProgressRevision(Math.max(start, revision));
    // The client would apply a progress notification that this response overtakes to the watcher.
    stream.cursor.deferProgressAll();
    stream.cursor.reply(new WatchMessage.Created(id, revision));
    stream.watchers.add(watcher, revision);
    permissionChecker.add(stream);
    if (start > 0 && start < watchHistory.compactRevision()) {
      registry.cancelCompacted(watcher);
      signal();
      return;
    }
    registry.placeWatcher(watcher, minRev);
    boolean unsynced = watcher.state == WatcherState.UNSYNCED;
    // etcd's Go client resumes the watchers of a stream one after the other. Together, they share
    // a scan of the history, and their events share a write to the socket.
    if (unsynced
        && revision - minRev >= MIN_RESUME_REVISIONS
        && stream.watchers.recordResume(nowNanos, resumeIntervalNanos)) {
      registry.unsynced().defer(watcher, nowNanos + resumeIntervalNanos);
    }
    if (spec.progressNotify()) {
      progressNotifier.add(stream, nowNanos);
    }
    if (unsynced || spec.progressNotify()) {
      signal();
    }
  }

  private static @Nullable String rejectionReason(WatchStream stream, WatchSpec spec) {
    KeyRange range = spec.range();
    if (spec.startRevision() < 0) {
      return COMPACTED;
    }
    if (range.isEmpty()) {
      return EMPTY_RANGE;
    }
    if (spec.watchId() != 0 && stream.watchers.isIdInUse(spec.watchId())) {
      return DUPLICATE_ID;
    }
    return stream.authorizer.denialReason(range);
  }

  void reject(WatchStream stream, String reason) {
    stream.cursor.reply(new WatchMessage.Rejected(reason, watchHistory.revision()));
  }

  void cancel(WatchStream stream, long watchId) {
    Watcher watcher = stream.cursor.deferCancel(watchId) ? null : stream.watchers.remove(watchId);
    if (watcher == null) {
      return;
    }
    boolean heldBackProgress = !watcher.canReportProgress(registry.notifiedRevision());
    registry.cancel(watcher);
    stream.cursor.reply(new WatchMessage.Canceled(watchId, watchHistory.revision()));
    if (heldBackProgress) {
      signal();
    }
  }

  void progressAll(WatchStream stream) {
    progressNotifier.request(stream, watchHistory.revision(), nanoClock.getAsLong());
  }

  /** Thread-safe. */
  boolean hasStreams() {
    return streams.get() > 0;
  }

  /** Has a watcher that is behind read its next events, because its stream has room for them. */
  void resume(Watcher watcher) {
    registry.placeWatcher(watcher, watcher.minRev());
    signal();
  }

  /** Sends a number of stream-wide progress notifications once they are valid. */
  void deferProgress(WatchStream stream, int count) {
    progressNotifier.defer(stream, count);
    signal();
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

  /** Schedules an iteration. May be called from any thread; does not block. */
  void signal() {
    if (isRunning.getAsBoolean() && signals.getAndIncrement() == 0) {
      try {
        eventLoop.execute(iteration);
      } catch (RejectedExecutionException stopped) {
        // The event loop has closed its connections.
      }
    }
  }

  private void runIteration() {
    if (!isRunning.getAsBoolean()) {
      return;
    }
    try {
      long handled = signals.get();
      if (doWork() > 0 || !signals.compareAndSet(handled, 0)) {
        // Unlike a task, a timer lets the event loop serve its connections first.
        var unused = eventLoop.schedule(iteration, 0, TimeUnit.NANOSECONDS);
      } else {
        signalAfter(idleNanos());
      }
    } catch (RejectedExecutionException stopped) {
      // The event loop has closed its connections.
    } catch (RuntimeException | Error failure) {
      onFatalError.accept(failure);
    }
  }

  private void signalAfter(long nanos) {
    if (timer != null && timer.getDelay(TimeUnit.NANOSECONDS) > nanos) {
      timer.cancel(false);
    }
    if (nanos != Long.MAX_VALUE && (timer == null || timer.isDone())) {
      timer = eventLoop.schedule(this::signal, nanos, TimeUnit.NANOSECONDS);
    }
  }

  /** Returns the time until the next timed work, or the maximum if there is none. */
  private long idleNanos() {
    long now = nanoClock.getAsLong();
    return Longs.min(
        progressNotifier.idleNanos(now),
        registry.unsynced().nanosUntilRelease(now),
        registry.cache.nanosUntilEviction(),
        retained().isEmpty() ? Long.MAX_VALUE : RETAINED_HISTORY_CHECK_NANOS);
  }

  /** Runs one iteration and returns the amount of work done, or 0 if there was none. */
  int doWork() {
    long now = nanoClock.getAsLong();
    registry.compact();
    int work = handleRestore();
    work += registry.cache.evict();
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

  private void startCatchUpWorker() {
    if (isRunning.getAsBoolean()) {
      catchUpThreads.execute(this::stepCatchUpWorker);
    }
  }

  /** Runs at most one catch-up task, and returns their number. Thread-safe. */
  int stepCatchUpWorker() {
    int tasks = syncer.runSubmittedTask();
    signal();
    return tasks;
  }
}
