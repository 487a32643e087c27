package io.tidemark.watch;

import static com.google.common.base.Preconditions.checkState;

import io.tidemark.common.flow.ReadAheadCache;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.history.RetainedHistory;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.index.WatcherGroup;
import io.tidemark.watch.index.WatcherSet;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Holds the synced and unsynced watcher groups and performs all watcher state transitions. No other
 * class changes a watcher's state, so the groups and the gauges always agree.
 *
 * <p>Confined to the dispatcher thread, except for {@link #notifiedRevision()}, which is
 * thread-safe.
 *
 * <p>Compare etcd's {@code syncVictimsLoop}.
 */
final class WatcherRegistry {
  static final String RESPONSE_TOO_LARGE = "etcdserver: response is too large";

  final WatchLimits limits;
  final WatchCounters counters;

  /** The events that the clients of this shard have yet to take. */
  final ReadAheadCache cache;

  /** The number of {@link CachedEvents} that start at each revision. */
  private final TreeMap<Long, Integer> cachedRevisions = new TreeMap<>();

  private final WatchHistory watchHistory;
  private final RetainedHistory retained;
  private final RevisionRing ring;
  private final WatcherGroup<Watcher> synced = new WatcherGroup<>();
  private final UnsyncedWatcherGroup unsynced = new UnsyncedWatcherGroup();

  /** What remains to be done for the synced watchers, up to {@link #notifiedRevision}. */
  final WatcherTasks notifications = new WatcherTasks();

  /** The cancellations of the watchers of closed streams. */
  final WatcherTasks transitions = new WatcherTasks();

  private volatile long notifiedRevision;

  WatcherRegistry(
      UnsyncedWatcherSyncer.Dependencies dependencies,
      RetainedHistory retained,
      ReadAheadCache cache) {
    this.retained = retained;
    this.cache = cache;
    this.limits = dependencies.limits();
    this.watchHistory = dependencies.watchHistory();
    this.counters = dependencies.counters();
    this.ring = dependencies.ring();
    this.notifiedRevision = ring.newestRevision();
  }

  WatcherGroup<Watcher> synced() {
    return synced;
  }

  UnsyncedWatcherGroup unsynced() {
    return unsynced;
  }

  /**
   * Returns the revision up to which events have been matched to the synced watchers. They are all
   * pending once {@link #notifications} is empty.
   */
  long notifiedRevision() {
    return notifiedRevision;
  }

  void advanceNotifiedRevision(long revision) {
    checkState(
        revision >= notifiedRevision,
        "notified revision decreased: %s < %s",
        revision,
        notifiedRevision);
    notifiedRevision = revision;
  }

  RetainedHistory retained() {
    return retained;
  }

  long compactRevision() {
    return watchHistory.compactRevision();
  }

  /** Counts cached events, whose history must stay readable in case they are evicted. */
  void countCachedRevision(long revision, int delta) {
    cachedRevisions.merge(revision, delta, (a, b) -> a + b == 0 ? null : a + b);
  }

  /**
   * Releases the compacted history that no watcher needs, and cancels the watchers whose history
   * has expired.
   */
  void compact() {
    if (notifications.isEmpty()) {
      long cached = cachedRevisions.isEmpty() ? Long.MAX_VALUE : cachedRevisions.firstKey();
      retained.release(Math.min(cached, Math.min(notifiedRevision + 1, unsynced.minRev())));
    }
    long oldestRevision = retained.oldestRevision();
    if (unsynced.minRev() < oldestRevision) {
      unsynced.watchersBelow(oldestRevision).forEach(this::cancelCompacted);
    }
  }

  /**
   * Advances a watcher's {@code minRev} and sets its state accordingly. It becomes synced if it has
   * every revision that the synced watchers have, and is canceled if {@code minRev} is compacted.
   * Otherwise it becomes unsynced, and reads more once it has sent its pending events.
   */
  void placeWatcher(Watcher watcher, long minRev) {
    checkState(minRev >= watcher.minRev(), "minRev decreased: %s < %s", minRev, watcher.minRev());
    if (minRev > notifiedRevision) {
      transition(watcher, WatcherState.SYNCED, minRev);
    } else if (retained.isCompacted(minRev)) {
      cancelCompacted(watcher);
    } else {
      transition(watcher, WatcherState.UNSYNCED, minRev);
    }
  }

  /**
   * Makes a watcher a victim, which resumes at {@code minRev} when its stream has room. Cancels it
   * instead if {@code minRev} is compacted.
   *
   * @param chunk the chunk of that revision at which to resume, or null for its start
   */
  void markVictim(Watcher watcher, long minRev, LargeRevision.@Nullable Position chunk) {
    if (retained.isCompacted(minRev)) {
      cancelCompacted(watcher);
      return;
    }
    if (watcher.state != WatcherState.VICTIM) {
      counters.victimTransitions.increment();
    }
    transition(watcher, WatcherState.VICTIM, minRev);
    watcher.nextChunk = chunk;
  }

  /**
   * Skips the synced watchers' notifications up to {@code revision}, for revisions that cannot be
   * delivered from memory. Watchers that may have events in them become unsynced and read those
   * events by catching up.
   *
   * @param changedKeys encloses the keys that those revisions changed; watchers of other keys stay
   *     synced
   */
  void markUnsynced(long revision, KeyRange changedKeys) {
    long from = notifiedRevision + 1;
    advanceNotifiedRevision(Math.max(notifiedRevision, revision));
    notifications.add(
        synced.watchers(),
        watcher -> {
          long minRev = Math.max(watcher.minRev(), from);
          if (watcher.state == WatcherState.SYNCED
              && minRev <= notifiedRevision
              && watcher.spec.range().intersects(changedKeys)) {
            placeWatcher(watcher, minRev);
          }
        });
  }

  /** Ends a watcher after a cancel request or the close of its stream. It sends nothing more. */
  void cancel(Watcher watcher) {
    if (watcher.isActive()) {
      transition(watcher, WatcherState.ENDED, watcher.minRev());
    }
    watcher.stream.cursor.discard(watcher);
  }

  /** Cancels a watcher that needs a compacted revision, with exactly one compacted response. */
  void cancelCompacted(Watcher watcher) {
    checkState(
        watcher.state != WatcherState.ENDED || watcher.isNew(), "watcher was canceled twice");
    transition(watcher, WatcherState.ENDED, watcher.minRev());
    counters.compactCancels.increment();
    watcher.stream.cursor.offerLast(
        watcher,
        new WatchMessage.Compacted(
            watcher.id, watchHistory.compactRevision(), watchHistory.revision()));
  }

  /** Cancels a watcher; its client gets the reason after the events that are still cached. */
  void cancelWithReason(Watcher watcher, String reason) {
    transition(watcher, WatcherState.ENDED, watcher.minRev());
    watcher.stream.cursor.offerLast(
        watcher, new WatchMessage.Failed(watcher.id, reason, watchHistory.revision()));
  }

  private void transition(Watcher watcher, WatcherState to, long minRev) {
    WatcherState from = watcher.state;
    removeFromGroup(watcher);
    watcher.setMinRev(minRev);
    watcher.catchUpTask = null;
    watcher.setState(to);
    if (watcher.spec.prevKv() && (from == WatcherState.ENDED) != (to == WatcherState.ENDED)) {
      ring.addPrevKvWatchers(to == WatcherState.ENDED ? -1 : 1);
    }
    counters.onStateChange(watcher.stream.client(), from, to);
    watcher.stream.watchers.onStateChange(watcher, from, to);
    watcher.wasSynced |= to == WatcherState.SYNCED;
    watcher.wasVictim =
        to == WatcherState.VICTIM || (watcher.wasVictim && to != WatcherState.SYNCED);
    addToGroup(watcher);
  }

  private void removeFromGroup(Watcher watcher) {
    switch (watcher.state) {
      case SYNCED -> removeFromSynced(watcher);
      case UNSYNCED, VICTIM -> unsynced.remove(watcher);
      case ENDED -> {}
    }
  }

  private void addToGroup(Watcher watcher) {
    switch (watcher.state) {
      case SYNCED -> {
        WatcherSet<Watcher> set = synced.getOrCreateSet(watcher.spec);
        watcher.watcherSet = set;
        watcher.slot = set.add(watcher);
      }
      case UNSYNCED -> unsynced.add(watcher, watcher.pending == null);
      case VICTIM -> unsynced.add(watcher, false);
      case ENDED -> {}
    }
  }

  /**
   * Removes a watcher from its set in constant time by moving the set's last watcher into its slot.
   */
  private void removeFromSynced(Watcher watcher) {
    WatcherSet<Watcher> set = watcher.watcherSet;
    if (set == null) {
      return;
    }
    Watcher last = set.removeLast();
    if (last != watcher) {
      set.set(watcher.slot, last);
      last.slot = watcher.slot;
    }
    watcher.watcherSet = null;
    synced.removeIfEmpty(set);
  }
}
