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
 * <p>The apply thread feeds it through {@link #publish}, {@link #compacted} and {@link #restored};
 * none of them blocks, takes a lock or costs more with more watchers. Nothing is delivered before
 * {@link #start()}.
 */
public final class WatchableStore implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WatchableStore.class);
  private static final int CURSOR_THREADS = 2;

  private final WatchHistory history;
  private final WatchLimits limits;
  private final RevisionRing ring;
  private final SendQueueBudget queues;
  private final WatchCounters counters = new WatchCounters();
  private final WatchDispatcher dispatcher;
  private final WorkerLoop dispatcherLoop;
  private final List<WorkerLoop> cursorLoops = new ArrayList<>();
  private final CatchUpQueue handoff = new CatchUpQueue(CURSOR_THREADS);

  /** Of the tables of watch ids. From the clock, so that a simulation repeats itself. */
  private final long secret;

  /**
   * Builds the machinery on the store's present revision; the first batch published must be the one
   * after it. A fault is logged and left to the thread's uncaught exception handler.
   *
   * @param member names the threads
   */
  public WatchableStore(String member, HistorySource source, WatchLimits limits) {
    this(member, source, limits, WatchableStore::rethrow);
  }

  /**
   * As above, with a receiver of faults: after one no watcher gets anything any more, so the member
   * has to stop.
   */
  public WatchableStore(
      String member, HistorySource source, WatchLimits limits, Consumer<Throwable> onFault) {
    this(member, new MvccWatchHistory(source), limits, System::nanoTime, onFault);
  }

  WatchableStore(
      String member,
      WatchHistory history,
      WatchLimits limits,
      LongSupplier nanoClock,
      Consumer<Throwable> onFault) {
    this.history = history;
    this.limits = limits;
    this.secret = nanoClock.getAsLong();
    this.ring =
        new RevisionRing(limits.ringBytesMax(), limits.ringRevisionsMax(), history.revision());
    this.queues = new SendQueueBudget(limits.serverQueueBytesMax());
    UnsyncedWatcherSyncer.Dependencies work =
        new UnsyncedWatcherSyncer.Dependencies(ring, history, limits, counters);
    this.dispatcher = new WatchDispatcher(work, nanoClock, handoff, this::signalCursors);
    Consumer<Throwable> logged =
        fault -> {
          LOG.error("watch dispatcher failed", fault);
          onFault.accept(fault);
        };
    String prefix = "tidemark-" + member + "-watch-";
    this.dispatcherLoop = new WorkerLoop(prefix + "dispatch", dispatcher, logged);
    for (int i = 0; i < CURSOR_THREADS; i++) {
      CatchUpWorker cursor = new CatchUpWorker(handoff, dispatcherLoop::signal);
      cursorLoops.add(new WorkerLoop("tidemark-cursor-" + member + "-" + i, cursor, logged));
    }
  }

  /** Starts the threads; call once. */
  public void start() {
    dispatcherLoop.start();
    cursorLoops.forEach(WorkerLoop::start);
  }

  /** New revisions in order, readable already. Thread: apply; O(1) per revision. */
  public void publish(List<RevisionBatch> batches) {
    for (RevisionBatch batch : batches) {
      ring.append(batch);
    }
    if (!batches.isEmpty()) {
      dispatcherLoop.signal();
    }
  }

  /** The store was compacted. Thread: apply; O(1). */
  public void compacted(long compactRevision) {
    dispatcher.compacted(compactRevision);
    dispatcherLoop.signal();
  }

  /**
   * Has every watcher checked by its stream's {@link WatchAuthorizer}. Must be called after the
   * authorizers can see the change and before any later revision becomes readable. Thread: apply;
   * O(1).
   */
  public void permissionsChanged() {
    dispatcher.permissionsChanged();
    dispatcherLoop.signal();
  }

  /**
   * The store was replaced by a newer one, which the source already shows. From now on no watcher
   * counts as synced until it has read what it missed. Thread: apply; O(1).
   */
  public void restored() {
    ring.reset(history.revision());
    dispatcher.restored();
    dispatcherLoop.signal();
  }

  /**
   * Opens a stream.
   *
   * @param onOutbound called from any thread when {@link WatchStream#poll} may have something after
   *     having returned null (or before its first call); must neither block nor throw
   */
  public WatchStream open(Runnable onOutbound) {
    return open("", WatchAuthorizer.ALLOW_ALL, onOutbound);
  }

  /**
   * Opens a stream for a client.
   *
   * @param owner names the stream's owner to {@link #slowest}
   * @param authorizer decides which ranges the client may watch
   */
  public WatchStream open(String owner, WatchAuthorizer authorizer, Runnable onOutbound) {
    return new WatchStream(
        owner,
        authorizer,
        new WatchSendQueue.Limits(
            limits.streamQueueBytesMax(), limits.listBytesMax(), queues, history::compactRevision),
        counters,
        secret,
        onOutbound,
        this::announce);
  }

  /** Everything up to here was handed to the watchers that are synced. Thread: any. */
  public long dispatchedRevision() {
    return dispatcher.dispatched();
  }

  /**
   * The watchers that are furthest behind, slowest first, twenty at most. Completes on the
   * dispatcher's thread, which must not be blocked; never once this is closed. Thread: any.
   */
  public CompletableFuture<List<SlowWatcherInfo>> slowest() {
    CompletableFuture<List<SlowWatcherInfo>> answer = dispatcher.slowest();
    dispatcherLoop.signal();
    return answer;
  }

  /** Whether a stream waits for room that the queues of others hold. Thread: any. */
  public boolean isShortOfRoom() {
    return queues.isShort();
  }

  /** Counts of this moment. Thread: any. */
  public WatchStats gauges() {
    int synced = counters.synced();
    int unsynced = counters.unsynced();
    int victims = counters.victims();
    int swapped = dispatcher.restorePending() ? synced : 0;
    return new WatchStats(
        counters.streams.get(),
        synced + unsynced + victims,
        synced - swapped,
        unsynced + swapped,
        victims,
        queues.bytes(),
        queues.events(),
        ring.revisions(),
        ring.bytes(),
        counters.events.sum(),
        counters.compactCancels.sum(),
        counters.progressAnswered.sum(),
        counters.progressSilent.sum(),
        counters.overflows.sum(),
        counters.diskRevisions.sum());
  }

  /** Stops the threads. Streams get nothing any more; their owners close them. */
  @Override
  public void close() {
    dispatcherLoop.close();
    cursorLoops.forEach(WorkerLoop::close);
  }

  /** For tests that step instead of starting the threads. */
  WatchDispatcher dispatcher() {
    return dispatcher;
  }

  CatchUpWorker newCursor() {
    return new CatchUpWorker(handoff, () -> {});
  }

  private void announce(WatchStream stream) {
    dispatcher.announce(stream);
    dispatcherLoop.signal();
  }

  private void signalCursors() {
    cursorLoops.forEach(WorkerLoop::signal);
  }

  private static void rethrow(Throwable fault) {
    if (fault instanceof Error error) {
      throw error;
    }
    throw new IllegalStateException("watch stopped by a fault", fault);
  }
}
