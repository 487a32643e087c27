package io.tidemark.watch;

import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.history.HistorySource;
import io.tidemark.watch.history.MvccWatchHistory;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchStats;
import io.tidemark.watch.queue.SendQueueBudget;
import io.tidemark.watch.queue.WatchSendQueue;
import io.tidemark.watch.runtime.WorkerLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the changes of a store to any number of watchers; the counterpart of etcd's {@code
 * watchableStore}.
 *
 * <p>The apply thread calls {@link #notify}, {@link #onCompaction}, {@link #permissionsChanged} and
 * {@link #restore}. These methods do not block or take locks, and their cost does not depend on the
 * number of watchers. Nothing is delivered before {@link #start()}.
 */
public final class WatchableStore implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WatchableStore.class);
  private static final int CATCH_UP_THREADS = 2;

  private final WatchHistory watchHistory;
  private final WatchLimits limits;
  private final RevisionRing ring;
  private final SendQueueBudget queueBudget;
  private final WatchCounters counters = new WatchCounters();
  private final WatchDispatcher watchDispatcher;
  private final WorkerLoop dispatcherLoop;
  private final List<WorkerLoop> catchUpLoops = new ArrayList<>();
  private final CatchUpQueue catchUpQueue = new CatchUpQueue(CATCH_UP_THREADS);

  /**
   * The seed of the watch ID hash tables. It comes from the clock, so that simulations are
   * reproducible.
   */
  private final long hashSeed;

  /**
   * Creates an instance at the source's current revision; the first call of {@link #notify} must
   * start with the revision after it. A fatal error is logged and rethrown to the thread's uncaught
   * exception handler.
   *
   * @param memberName used in thread names
   */
  public WatchableStore(String memberName, HistorySource source, WatchLimits limits) {
    this(memberName, source, limits, WatchableStore::rethrow);
  }

  /**
   * Creates an instance with a handler for fatal errors.
   *
   * @param onFatalError called if a watch thread fails; watchers no longer receive events then, so
   *     the member must stop
   */
  public WatchableStore(
      String memberName,
      HistorySource source,
      WatchLimits limits,
      Consumer<Throwable> onFatalError) {
    this(memberName, new MvccWatchHistory(source), limits, System::nanoTime, onFatalError);
  }

  WatchableStore(
      String memberName,
      WatchHistory watchHistory,
      WatchLimits limits,
      LongSupplier nanoClock,
      Consumer<Throwable> onFatalError) {
    this.watchHistory = watchHistory;
    this.limits = limits;
    this.hashSeed = nanoClock.getAsLong();
    this.ring =
        new RevisionRing(limits.maxRingBytes(), limits.maxRingRevisions(), watchHistory.revision());
    this.queueBudget = new SendQueueBudget(limits.maxTotalQueueBytes());
    UnsyncedWatcherSyncer.Dependencies dependencies =
        new UnsyncedWatcherSyncer.Dependencies(ring, watchHistory, limits, counters);
    this.watchDispatcher =
        new WatchDispatcher(dependencies, nanoClock, catchUpQueue, this::signalCatchUpWorkers);
    Consumer<Throwable> loggingHandler =
        cause -> {
          LOG.error("watch dispatcher failed", cause);
          onFatalError.accept(cause);
        };
    String prefix = "tidemark-" + memberName + "-watch-";
    this.dispatcherLoop = new WorkerLoop(prefix + "dispatch", watchDispatcher, loggingHandler);
    for (int i = 0; i < CATCH_UP_THREADS; i++) {
      CatchUpWorker worker = new CatchUpWorker(catchUpQueue, dispatcherLoop::signal);
      catchUpLoops.add(new WorkerLoop(prefix + "catch-up-" + i, worker, loggingHandler));
    }
  }

  /** Starts the dispatcher and catch-up threads. Must be called only once. */
  public void start() {
    dispatcherLoop.start();
    catchUpLoops.forEach(WorkerLoop::start);
  }

  /**
   * Publishes new revisions, which must be consecutive and already readable in the store. Called on
   * the apply thread; takes constant time per revision.
   */
  public void notify(List<RevisionBatch> batches) {
    for (RevisionBatch batch : batches) {
      ring.append(batch);
    }
    if (!batches.isEmpty()) {
      dispatcherLoop.signal();
    }
  }

  /**
   * Signals a compaction, which cancels the unsynced and victim watchers that need a compacted
   * revision. Called on the apply thread; takes constant time.
   */
  public void onCompaction(long compactRevision) {
    watchDispatcher.onCompaction(compactRevision);
    dispatcherLoop.signal();
  }

  /**
   * Schedules a check of every watcher by its stream's {@link WatchAuthorizer}. Must be called on
   * the apply thread, after the authorizers can see the change and before any later revision
   * becomes readable. Takes constant time.
   */
  public void permissionsChanged() {
    watchDispatcher.permissionsChanged();
    dispatcherLoop.signal();
  }

  /**
   * Signals that a snapshot has replaced the store; the source must already return the new one.
   * Watchers are unsynced until they have read the revisions they missed. Called on the apply
   * thread; takes constant time.
   */
  public void restore() {
    ring.reset(watchHistory.revision());
    watchDispatcher.restore();
    dispatcherLoop.signal();
  }

  /**
   * Opens a stream without permission checks.
   *
   * @param onOutbound called on any thread when {@link WatchStream#poll} may have a message, after
   *     it returned null or before its first call; must not block or throw
   */
  public WatchStream newWatchStream(Runnable onOutbound) {
    return newWatchStream("", WatchAuthorizer.ALLOW_ALL, onOutbound);
  }

  /**
   * Opens a stream for a client.
   *
   * @param owner identifies the client in {@link #slowestWatchers}
   * @param authorizer decides which ranges the client may watch
   * @param onOutbound see {@link #newWatchStream(Runnable)}
   */
  public WatchStream newWatchStream(String owner, WatchAuthorizer authorizer, Runnable onOutbound) {
    return new WatchStream(
        owner,
        authorizer,
        new WatchSendQueue.Limits(
            limits.chanBufBytes(),
            limits.maxBatchBytes(),
            queueBudget,
            watchHistory::compactRevision),
        counters,
        hashSeed,
        onOutbound,
        this::schedule);
  }

  /**
   * Returns the revision up to which events have been queued for all synced watchers. Thread-safe.
   */
  public long notifiedRevision() {
    return watchDispatcher.notifiedRevision();
  }

  /**
   * Returns the up to 20 watchers that are furthest behind, slowest first. The future completes on
   * the dispatcher thread, so dependent actions must not block. It never completes after {@link
   * #close}. Thread-safe.
   */
  public CompletableFuture<List<SlowWatcherInfo>> slowestWatchers() {
    CompletableFuture<List<SlowWatcherInfo>> result = watchDispatcher.slowestWatchers();
    dispatcherLoop.signal();
    return result;
  }

  /**
   * Returns whether some stream cannot queue events because the memory limit shared by all send
   * queues is exhausted. Thread-safe.
   */
  public boolean isQueueBudgetExhausted() {
    return queueBudget.hasWaiters();
  }

  /** Returns the current statistics. Thread-safe. */
  public WatchStats stats() {
    int synced = counters.synced();
    int unsynced = counters.unsynced();
    int victims = counters.victims();
    int pendingUnsynced = watchDispatcher.isRestorePending() ? synced : 0;
    return new WatchStats(
        counters.streams.get(),
        synced + unsynced + victims,
        synced - pendingUnsynced,
        unsynced + pendingUnsynced,
        victims,
        queueBudget.bytes(),
        queueBudget.events(),
        ring.revisions(),
        ring.bytes(),
        counters.events.sum(),
        counters.compactCancels.sum(),
        counters.progressAllSent.sum(),
        counters.progressAllSkipped.sum(),
        counters.queueOverflows.sum(),
        counters.revisionsReadFromDisk.sum());
  }

  /**
   * Stops the threads. Open streams receive no further messages and must still be closed by their
   * transports.
   */
  @Override
  public void close() {
    dispatcherLoop.close();
    catchUpLoops.forEach(WorkerLoop::close);
  }

  /** Visible for tests that step the dispatcher instead of starting the threads. */
  WatchDispatcher dispatcher() {
    return watchDispatcher;
  }

  CatchUpWorker newCatchUpWorker() {
    return new CatchUpWorker(catchUpQueue, () -> {});
  }

  private void schedule(WatchStream stream) {
    watchDispatcher.schedule(stream);
    dispatcherLoop.signal();
  }

  private void signalCatchUpWorkers() {
    catchUpLoops.forEach(WorkerLoop::signal);
  }

  private static void rethrow(Throwable cause) {
    if (cause instanceof Error error) {
      throw error;
    }
    throw new IllegalStateException("watch thread stopped after a fatal error", cause);
  }
}
