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
 * Pushes what happens in a store to any number of watchers.
 *
 * <p>The apply thread feeds it through {@link #notify}, {@link #onCompaction} and {@link #restore};
 * none of them blocks, takes a lock or costs more with more watchers. Nothing is delivered before
 * {@link #start()}.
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

  /** Of the tables of watch ids. From the clock, so that a simulation repeats itself. */
  private final long hashSeed;

  /**
   * Builds the machinery on the store's present revision; the first batch published must be the one
   * after it. A fault is logged and left to the thread's uncaught exception handler.
   *
   * @param memberName names the threads
   */
  public WatchableStore(String memberName, HistorySource source, WatchLimits limits) {
    this(memberName, source, limits, WatchableStore::rethrow);
  }

  /**
   * As above, with a receiver of faults: after one no watcher gets anything any more, so the member
   * has to stop.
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
      catchUpLoops.add(
          new WorkerLoop("tidemark-cursor-" + memberName + "-" + i, worker, loggingHandler));
    }
  }

  /** Starts the threads; call once. */
  public void start() {
    dispatcherLoop.start();
    catchUpLoops.forEach(WorkerLoop::start);
  }

  /** New revisions in order, readable already. Thread: apply; O(1) per revision. */
  public void notify(List<RevisionBatch> batches) {
    for (RevisionBatch batch : batches) {
      ring.append(batch);
    }
    if (!batches.isEmpty()) {
      dispatcherLoop.signal();
    }
  }

  /** The store was compacted. Thread: apply; O(1). */
  public void onCompaction(long compactRevision) {
    watchDispatcher.onCompaction(compactRevision);
    dispatcherLoop.signal();
  }

  /**
   * Has every watcher checked by its stream's {@link WatchAuthorizer}. Must be called after the
   * authorizers can see the change and before any later revision becomes readable. Thread: apply;
   * O(1).
   */
  public void permissionsChanged() {
    watchDispatcher.permissionsChanged();
    dispatcherLoop.signal();
  }

  /**
   * The store was replaced by a newer one, which the source already shows. From now on no watcher
   * counts as synced until it has read what it missed. Thread: apply; O(1).
   */
  public void restore() {
    ring.reset(watchHistory.revision());
    watchDispatcher.restore();
    dispatcherLoop.signal();
  }

  /**
   * Opens a stream.
   *
   * @param onOutbound called from any thread when {@link WatchStream#poll} may have something after
   *     having returned null (or before its first call); must neither block nor throw
   */
  public WatchStream newWatchStream(Runnable onOutbound) {
    return newWatchStream("", WatchAuthorizer.ALLOW_ALL, onOutbound);
  }

  /**
   * Opens a stream for a client.
   *
   * @param owner names the stream's owner to {@link #slowestWatchers}
   * @param authorizer decides which ranges the client may watch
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

  /** Everything up to here was handed to the watchers that are synced. Thread: any. */
  public long notifiedRevision() {
    return watchDispatcher.notifiedRevision();
  }

  /**
   * The watchers that are furthest behind, slowest first, twenty at most. Completes on the
   * dispatcher's thread, which must not be blocked; never once this is closed. Thread: any.
   */
  public CompletableFuture<List<SlowWatcherInfo>> slowestWatchers() {
    CompletableFuture<List<SlowWatcherInfo>> result = watchDispatcher.slowestWatchers();
    dispatcherLoop.signal();
    return result;
  }

  /** Whether a stream waits for room that the queues of others hold. Thread: any. */
  public boolean isQueueBudgetExhausted() {
    return queueBudget.hasWaiters();
  }

  /** Counts of this moment. Thread: any. */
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

  /** Stops the threads. Streams get nothing any more; their owners close them. */
  @Override
  public void close() {
    dispatcherLoop.close();
    catchUpLoops.forEach(WorkerLoop::close);
  }

  /** For tests that step instead of starting the threads. */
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
    throw new IllegalStateException("watch stopped by a fault", cause);
  }
}
