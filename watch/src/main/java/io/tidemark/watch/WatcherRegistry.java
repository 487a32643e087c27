package io.tidemark.watch;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.index.WatcherGroup;
import io.tidemark.watch.index.WatcherSet;
import io.tidemark.watch.model.WatchMessage;
import io.tidemark.watch.runtime.WatchInvariants;

/**
 * Every watcher's state, and the moves between states. This is the only place that changes one, so
 * index, lagging set and gauges always agree.
 *
 * <p>Thread: dispatcher; {@link #notifiedRevision()} any.
 */
final class WatcherRegistry {
  static final String RESPONSE_TOO_LARGE = "etcdserver: response is too large";

  private final WatchHistory watchHistory;
  private final WatchCounters counters;
  private final WatcherGroup<Watcher> synced = new WatcherGroup<>();
  private final UnsyncedWatcherGroup unsynced = new UnsyncedWatcherGroup();

  private volatile long notifiedRevision;
  private long compactRevision;

  WatcherRegistry(WatchHistory watchHistory, WatchCounters counters, long notifiedRevision) {
    this.watchHistory = watchHistory;
    this.counters = counters;
    this.notifiedRevision = notifiedRevision;
    this.compactRevision = watchHistory.compactRevision();
  }

  WatcherGroup<Watcher> synced() {
    return synced;
  }

  UnsyncedWatcherGroup unsynced() {
    return unsynced;
  }

  /** Everything up to here went to the synced watchers. */
  long notifiedRevision() {
    return notifiedRevision;
  }

  void advanceNotifiedRevision(long revision) {
    WatchInvariants.checkAtLeast(
        revision, notifiedRevision, "I5: the dispatched revision went back");
    notifiedRevision = revision;
  }

  long compactRevision() {
    return compactRevision;
  }

  /** Ends every lagging watcher that needs something older. Synced ones need nothing old. */
  void compact(long revision) {
    if (revision <= compactRevision) {
      return;
    }
    compactRevision = revision;
    for (Watcher watcher : unsynced.watchersBelow(revision)) {
      cancelCompacted(watcher);
    }
  }

  /**
   * Moves a watcher's cursor and puts it where it belongs then: live if it has seen everything that
   * was dispatched, else behind; ended if its next revision is compacted.
   */
  void placeWatcher(Watcher watcher, long minRev) {
    if (minRev > notifiedRevision) {
      transition(watcher, WatcherState.SYNCED, minRev);
    } else if (minRev < compactRevision) {
      cancelCompacted(watcher);
    } else if (watcher.stream.sendQueue().applyBackpressure(watcher.queue())) {
      markVictim(watcher, minRev);
    } else {
      transition(watcher, WatcherState.UNSYNCED, minRev);
    }
  }

  /** The stream's queue is full: the watcher waits at its cursor. */
  void markVictim(Watcher watcher, long minRev) {
    if (minRev < compactRevision) {
      cancelCompacted(watcher);
      return;
    }
    counters.queueOverflows.increment();
    transition(watcher, WatcherState.VICTIM, minRev);
  }

  /** The stream drained: its waiting watchers get in line. */
  void moveVictims(StreamWatchers watchers) {
    for (Watcher watcher : watchers.victims()) {
      if (!watcher.stream.sendQueue().awaitsOtherWatcher(watcher.queue())) {
        transition(watcher, WatcherState.UNSYNCED, watcher.minRev());
      }
    }
  }

  /**
   * The ring doesn't have what follows the dispatched revision; goes on from {@code revision}.
   *
   * @param changedKeys what is missing is about keys in here: the others' watchers stay synced
   */
  void markUnsynced(long revision, KeyRange changedKeys) {
    long from = notifiedRevision + 1;
    advanceNotifiedRevision(Math.max(notifiedRevision, revision));
    for (Watcher watcher : synced.watchers()) {
      long minRev = Math.max(watcher.minRev(), from);
      if (minRev <= notifiedRevision && watcher.spec.range().intersects(changedKeys)) {
        placeWatcher(watcher, minRev);
      }
    }
  }

  /** Ends a watcher for its client's sake. */
  void cancel(Watcher watcher) {
    if (watcher.isActive()) {
      transition(watcher, WatcherState.ENDED, watcher.minRev());
    }
  }

  /** Ends a watcher that needs a compacted revision; tells its client, exactly once. */
  void cancelCompacted(Watcher watcher) {
    WatchInvariants.check(
        watcher.state != WatcherState.ENDED || watcher.isNew(), "I7: ended twice");
    transition(watcher, WatcherState.ENDED, watcher.minRev());
    counters.compactCancels.increment();
    watcher
        .stream
        .sendQueue()
        .enqueueTerminal(
            watcher.queue(),
            new WatchMessage.Compacted(watcher.id, compactRevision, watchHistory.revision()));
  }

  /** Cancels a watcher; its client gets the reason after the events that are already queued. */
  void cancelWithReason(Watcher watcher, String reason) {
    transition(watcher, WatcherState.ENDED, watcher.minRev());
    watcher
        .stream
        .sendQueue()
        .enqueueTerminal(
            watcher.queue(), new WatchMessage.Failed(watcher.id, reason, watchHistory.revision()));
  }

  private void transition(Watcher watcher, WatcherState to, long minRev) {
    WatcherState from = watcher.state;
    removeFromGroup(watcher);
    watcher.advanceMinRev(minRev);
    watcher.catchUpTask = null;
    watcher.setState(to);
    counters.onStateChange(from, to);
    watcher.stream.watchers.onStateChange(watcher, from, to);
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
      case UNSYNCED -> unsynced.add(watcher, true);
      case VICTIM -> unsynced.add(watcher, false);
      case ENDED -> {}
    }
  }

  /** The last member takes the freed slot, so that leaving costs the same in any group. */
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
