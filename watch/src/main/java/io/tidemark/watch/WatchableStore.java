package io.tidemark.watch;

import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.history.HistorySource;
import io.tidemark.watch.history.MvccWatchHistory;
import io.tidemark.watch.history.RetainedHistory;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.index.RevisionEventsCache;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchStats;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the changes of a store to any number of watchers; the counterpart of etcd's {@code
 * watchableStore}.
 *
 * <p>The streams of each event loop form a shard, whose dispatcher runs on that loop. All shards
 * read one ring of revisions and share the memory limits.
 *
 * <p>The apply thread calls {@link #notify}, {@link #onCompaction}, {@link #permissionsChanged} and
 * {@link #restore}. These methods do not block, and their cost does not depend on the number of
 * watchers. Nothing is delivered before {@link #start()}.
 */
public final class WatchableStore implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WatchableStore.class);

  private final WatchHistory watchHistory;
  private final RevisionRing ring;
  private final WatchCounters counters = new WatchCounters();
  private final ClientAccount defaultClient = new ClientAccount("internal");
  private final Function<ScheduledExecutorService, WatchDispatcher> dispatcherFactory;
  private final ThreadPoolExecutor catchUpThreads;
  private final LongSupplier nanoClock;

  /** The dispatcher of each shard, which is created with its first stream. */
  private final List<WatchDispatcher> dispatchers = new CopyOnWriteArrayList<>();

  private final Map<ScheduledExecutorService, WatchDispatcher> dispatchersByLoop =
      new ConcurrentHashMap<>();

  private volatile boolean running;

  /**
   * The seed of the watch ID hash tables. It comes from the clock, so that simulations are
   * reproducible.
   */
  private final long hashSeed;

  /**
   * Creates an instance at the source's current revision; the first call of {@link #notify} must
   * start with the revision after it.
   *
   * @param memberName used in thread names
   * @param eventLoops the event loops that may have watchers, among which the limits are divided
   * @param onFatalError called if a watch thread fails; watchers no longer receive events then, so
   *     the member must stop
   */
  public WatchableStore(
      String memberName,
      HistorySource source,
      WatchLimits limits,
      int eventLoops,
      Consumer<Throwable> onFatalError) {
    this(
        memberName,
        new MvccWatchHistory(source),
        limits,
        eventLoops,
        System::nanoTime,
        onFatalError);
  }

  WatchableStore(
      String memberName,
      WatchHistory watchHistory,
      WatchLimits limits,
      int maxShards,
      LongSupplier nanoClock,
      Consumer<Throwable> onFatalError) {
    this.watchHistory = watchHistory;
    this.nanoClock = nanoClock;
    this.hashSeed = nanoClock.getAsLong();
    this.ring =
        new RevisionRing(limits.maxRingBytes(), limits.maxRingRevisions(), watchHistory.revision());
    UnsyncedWatcherSyncer.Dependencies dependencies =
        new UnsyncedWatcherSyncer.Dependencies(
            ring,
            watchHistory,
            limits,
            counters,
            new RevisionEventsCache()::get,
            new LargeRevision.Registry(
                Math.min(limits.maxBatchBytes(), limits.fragmentBytes()),
                limits.maxCachedBytes() / 2),
            Math.max(limits.maxBatchBytes(), limits.maxScanBytes() / maxShards));
    Consumer<Throwable> loggingHandler =
        cause -> {
          LOG.error("watch dispatcher failed", cause);
          onFatalError.accept(cause);
        };
    this.catchUpThreads = newCatchUpThreads(memberName, maxShards);
    Executor blocking = task -> runBlocking(task, loggingHandler);
    this.dispatcherFactory =
        eventLoop -> {
          WatchDispatcher dispatcher =
              new WatchDispatcher(
                  eventLoop,
                  blocking,
                  dependencies,
                  limits.maxCachedBytes() / maxShards,
                  nanoClock,
                  () -> running,
                  loggingHandler);
          // The shard may miss a concurrent signal from the apply thread, which is harmless: it has
          // no watchers yet.
          dispatchers.add(dispatcher);
          return dispatcher;
        };
  }

  /**
   * The queue has room for the scans of all shards. One that follows the shutdown runs in the
   * caller.
   */
  private static ThreadPoolExecutor newCatchUpThreads(String memberName, int shards) {
    int threads = new ThreadCounts(shards).watchCatchUpThreads();
    return new ThreadPoolExecutor(
        threads,
        threads,
        0,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(1 << 10),
        DaemonThreads.numberedFactory("tidemark-" + memberName + "-watch-catch-up-"),
        (task, stopped) -> task.run());
  }

  private void runBlocking(Runnable task, Consumer<Throwable> onFatalError) {
    catchUpThreads.execute(() -> {
      try {
        task.run();
      } catch (RuntimeException | Error failure) {
        onFatalError.accept(failure);
      }
    });
  }

  /** Starts delivering events. Must be called only once. */
  public void start() {
    running = true;
    dispatchers.forEach(WatchDispatcher::signal);
  }

  /**
   * Publishes new revisions, which must be consecutive and already readable in the store. Called on
   * the apply thread; takes constant time per revision and per shard.
   */
  public void notify(List<RevisionBatch> batches) {
    if (batches.isEmpty()) {
      return;
    }
    ring.markNotified(notifiedRevision());
    long nowNanos = nanoClock.getAsLong();
    for (RevisionBatch batch : batches) {
      ring.append(batch, nowNanos);
    }
    for (WatchDispatcher dispatcher : dispatchers) {
      if (dispatcher.hasStreams()) {
        dispatcher.signal();
      }
    }
  }

  /**
   * Signals a compaction. Existing watchers still receive the compacted events, unless their client
   * takes longer than {@link RetainedHistory} allows. Called on the apply thread for every
   * compaction; takes constant time per shard.
   *
   * @param uncompacted a view of the current revision that can still read the compacted history;
   *     the caller closes it
   */
  public void onCompaction(ReadView uncompacted, long compactRevision) {
    retain(() -> watchHistory.pin(uncompacted), compactRevision);
  }

  void retain(Supplier<WatchHistory.Pin> uncompacted, long compactRevision) {
    signalDispatchers(dispatcher -> {
      if (dispatcher.hasStreams()) {
        dispatcher.retained().add(compactRevision, uncompacted.get());
      } else {
        dispatcher.retained().reset(compactRevision);
      }
    });
  }

  /**
   * Schedules a check of every watcher by its stream's {@link WatchAuthorizer}. Must be called on
   * the apply thread, after the authorizers can see the change and before any later revision
   * becomes readable. Takes constant time.
   */
  public void permissionsChanged() {
    signalDispatchers(WatchDispatcher::permissionsChanged);
  }

  /**
   * Signals that a snapshot has replaced the store; the source must already return the new one.
   * Watchers are unsynced until they have read the revisions they missed. Called on the apply
   * thread; takes constant time.
   */
  public void restore() {
    ring.reset(watchHistory.revision());
    signalDispatchers(WatchDispatcher::restore);
  }

  /**
   * Opens a stream for a client.
   *
   * @param eventLoop the calling thread, to which the stream is confined
   * @param owner identifies the client in {@link #listWatchers}
   * @param authorizer decides which ranges the client may watch
   * @param onOutbound called on the event loop when {@link WatchStream#poll} may have a message,
   *     after it returned null or before its first call; must not block, throw or call the stream
   */
  public WatchStream newWatchStream(
      ScheduledExecutorService eventLoop,
      String owner,
      WatchAuthorizer authorizer,
      Runnable onOutbound) {
    return new WatchStream(
        owner, authorizer, defaultClient, hashSeed, onOutbound, dispatcher(eventLoop));
  }

  /**
   * Returns the revision up to which events have been matched to all synced watchers. Thread-safe.
   */
  public long notifiedRevision() {
    long lowest = ring.newestRevision();
    for (WatchDispatcher dispatcher : dispatchers) {
      if (dispatcher.hasStreams()) {
        lowest = Math.min(lowest, dispatcher.notifiedRevision());
      }
    }
    return lowest;
  }

  /**
   * Lists the watchers whose ranges overlap {@code range}. The future completes on a dispatcher
   * thread, so dependent actions must not block. It fails if too many listings are pending, and may
   * never complete after {@link #close}. Thread-safe.
   */
  public CompletableFuture<WatcherListing> listWatchers(KeyRange range) {
    CompletableFuture<WatcherListing> result =
        dispatchers.stream()
            .map(dispatcher -> dispatcher.lister.request(range))
            .reduce((first, second) -> first.thenCombine(second, WatcherListing::merge))
            .orElse(CompletableFuture.completedFuture(new WatcherListing(0, List.of())));
    dispatchers.forEach(WatchDispatcher::signal);
    return result;
  }

  /**
   * Returns whether any watcher asks for {@code prev_kv}. If not, the batches for {@link #notify}
   * may lack it; a later watcher reads those from the store. Thread-safe.
   */
  public boolean isPrevKvWatched() {
    return ring.isPrevKvWatched();
  }

  /** Returns the current statistics. Thread-safe. */
  public WatchStats stats() {
    int synced = counters.synced.get();
    int unsynced = counters.unsynced.get();
    int victims = counters.victims.get();
    boolean restorePending = dispatchers.stream().anyMatch(WatchDispatcher::isRestorePending);
    int pendingUnsynced = restorePending ? synced : 0;
    return new WatchStats(
        counters.streams.get(),
        synced + unsynced + victims,
        synced - pendingUnsynced,
        unsynced + pendingUnsynced,
        victims,
        counters.cachedBytes.sum(),
        counters.pendingEvents.sum(),
        ring.revisions(),
        ring.bytes(),
        counters.events.sum(),
        counters.compactCancels.sum(),
        counters.progressAllSent.sum(),
        counters.progressAllSkipped.sum(),
        counters.victimTransitions.sum(),
        counters.revisionsReadFromDisk.sum());
  }

  /**
   * Stops the threads. Open streams receive no further messages and must still be closed by their
   * transports.
   */
  @Override
  public void close() {
    running = false;
    dispatchers.forEach(dispatcher -> dispatcher.retained().reset(watchHistory.compactRevision()));
    catchUpThreads.shutdown();
    try {
      catchUpThreads.awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Visible for tests that step the dispatchers instead of starting the threads. */
  List<WatchDispatcher> dispatchers() {
    return List.copyOf(dispatchers);
  }

  WatchDispatcher dispatcher(ScheduledExecutorService eventLoop) {
    return dispatchersByLoop.computeIfAbsent(eventLoop, dispatcherFactory);
  }

  private void signalDispatchers(Consumer<WatchDispatcher> request) {
    for (WatchDispatcher dispatcher : dispatchers) {
      request.accept(dispatcher);
      dispatcher.signal();
    }
  }
}
