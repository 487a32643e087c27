package io.tidemark.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.history.HistorySource;
import io.tidemark.watch.history.MvccWatchHistory;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.index.RevisionEvents;
import io.tidemark.watch.index.RevisionEventsCache;
import io.tidemark.watch.model.WatchAuthorizer;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchStats;
import io.tidemark.watch.queue.SendQueueBudget;
import io.tidemark.watch.queue.WatchSendQueue;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the changes of a store to any number of watchers; the counterpart of etcd's {@code
 * watchableStore}.
 *
 * <p>Streams are assigned in turn to shards, each of which has its own dispatcher thread. All
 * shards read one ring of revisions and share the memory limits.
 *
 * <p>The apply thread calls {@link #notify}, {@link #onCompaction}, {@link #permissionsChanged} and
 * {@link #restore}. These methods do not block or take locks, and their cost does not depend on the
 * number of watchers. Nothing is delivered before {@link #start()}.
 */
public final class WatchableStore implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WatchableStore.class);

  /**
   * The bytes of history that one catch-up task scans. Shards divide it, so that the memory of the
   * running tasks does not grow with their number.
   */
  private static final long MAX_SCAN_BYTES = MemoryBudget.Heap.current().catchUpBytes();

  private final WatchHistory watchHistory;
  private final WatchLimits limits;
  private final RevisionRing ring;
  private final SendQueueBudget queueBudget;
  private final WatchCounters counters = new WatchCounters();
  private final ClientAccount defaultClient = new ClientAccount("internal");
  private final IntFunction<WatchShard> shardFactory;
  private final int maxShards;
  private final LongSupplier nanoClock;

  /**
   * The shards created so far. All but the first are created with their first stream, so that a
   * write wakes no thread that has never been needed. Replaced under the lock of this object.
   */
  private volatile WatchShard[] shards;

  @GuardedBy("this")
  private int nextShard;

  @GuardedBy("this")
  private boolean running;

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
   * @param onFatalError called if a watch thread fails; watchers no longer receive events then, so
   *     the member must stop
   */
  public WatchableStore(
      String memberName,
      HistorySource source,
      WatchLimits limits,
      Consumer<Throwable> onFatalError) {
    this(memberName, source, limits, ThreadCounts.current().watchDispatchers(), onFatalError);
  }

  private WatchableStore(
      String memberName,
      HistorySource source,
      WatchLimits limits,
      int maxShards,
      Consumer<Throwable> onFatalError) {
    this(
        memberName,
        MvccWatchHistory.forReaders(source, maxShards * CatchUpWorker.THREADS),
        limits,
        maxShards,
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
    this.limits = limits;
    this.maxShards = maxShards;
    this.nanoClock = nanoClock;
    this.hashSeed = nanoClock.getAsLong();
    this.ring =
        new RevisionRing(limits.maxRingBytes(), limits.maxRingRevisions(), watchHistory.revision());
    this.queueBudget = new SendQueueBudget(limits.maxTotalQueueBytes());
    UnsyncedWatcherSyncer.Dependencies dependencies =
        new UnsyncedWatcherSyncer.Dependencies(
            ring,
            watchHistory,
            limits,
            counters,
            maxShards == 1 ? RevisionEvents::new : new RevisionEventsCache()::get,
            MAX_SCAN_BYTES / maxShards);
    Consumer<Throwable> loggingHandler =
        cause -> {
          LOG.error("watch dispatcher failed", cause);
          onFatalError.accept(cause);
        };
    String prefix = "tidemark-" + memberName + "-watch-";
    this.shardFactory =
        index -> new WatchShard(prefix + index, dependencies, nanoClock, loggingHandler);
    this.shards = new WatchShard[] {shardFactory.apply(0)};
  }

  /** Starts delivering events. Must be called only once. */
  public synchronized void start() {
    running = true;
    for (WatchShard shard : shards) {
      shard.start();
    }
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
    for (WatchShard shard : shards) {
      shard.signal();
    }
  }

  /**
   * Signals a compaction, which cancels the unsynced and victim watchers that need a compacted
   * revision. Called on the apply thread; takes constant time.
   */
  public void onCompaction(long compactRevision) {
    signalDispatchers(dispatcher -> dispatcher.onCompaction(compactRevision));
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
   * @param owner identifies the client in {@link #listWatchers}
   * @param authorizer decides which ranges the client may watch
   * @param onOutbound called on any thread when {@link WatchStream#poll} may have a message, after
   *     it returned null or before its first call; must not block or throw
   */
  public WatchStream newWatchStream(String owner, WatchAuthorizer authorizer, Runnable onOutbound) {
    return new WatchStream(
        owner,
        authorizer,
        new WatchSendQueue.Limits(
            limits.chanBufBytes(),
            limits.maxBatchBytes(),
            queueBudget,
            watchHistory::compactRevision,
            defaultClient),
        counters,
        hashSeed,
        onOutbound,
        assignShard()::schedule);
  }

  /**
   * Returns the revision up to which events have been queued for all synced watchers. Thread-safe.
   */
  public long notifiedRevision() {
    long lowest = Long.MAX_VALUE;
    for (WatchShard shard : shards) {
      lowest = Math.min(lowest, shard.dispatcher().notifiedRevision());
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
        Arrays.stream(shards)
            .map(shard -> shard.dispatcher().lister.request(range))
            .reduce((first, second) -> first.thenCombine(second, WatcherListing::merge))
            .orElseThrow();
    Arrays.stream(shards).forEach(WatchShard::signal);
    return result;
  }

  /** Returns the current statistics. Thread-safe. */
  public WatchStats stats() {
    int synced = counters.synced();
    int unsynced = counters.unsynced();
    int victims = counters.victims();
    boolean restorePending =
        Arrays.stream(shards).anyMatch(shard -> shard.dispatcher().isRestorePending());
    int pendingUnsynced = restorePending ? synced : 0;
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
    synchronized (this) {
      running = false;
    }
    for (WatchShard shard : shards) {
      shard.close();
    }
  }

  /** Visible for tests that step the shards instead of starting the threads. */
  List<WatchShard> shards() {
    return List.of(shards);
  }

  /**
   * Returns the shard for a new stream. A new shard may miss a concurrent signal from the apply
   * thread, which is harmless: it has no watchers yet, and reads the ring, the compact revision and
   * the permissions itself.
   */
  private synchronized WatchShard assignShard() {
    int index = nextShard;
    if (index == shards.length) {
      WatchShard[] grown = Arrays.copyOf(shards, index + 1);
      grown[index] = shardFactory.apply(index);
      if (running) {
        grown[index].start();
      }
      shards = grown;
      // A revision that arrived before the assignment above did not wake the new shard.
      grown[index].signal();
    }
    nextShard = (index + 1) % maxShards;
    return shards[index];
  }

  private void signalDispatchers(Consumer<WatchDispatcher> request) {
    for (WatchShard shard : shards) {
      request.accept(shard.dispatcher());
      shard.signal();
    }
  }
}
