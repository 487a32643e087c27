package io.tidemark.watch;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.index.EventBatch;
import io.tidemark.watch.index.RevisionEvents;
import io.tidemark.watch.index.WatcherSet;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/**
 * Delivers new revisions to the synced watchers in order; the counterpart of etcd's {@code notify}.
 * It first matches the revisions that arrived since the last iteration and then queues one event
 * batch per watcher. The transport divides a batch into one response per revision. If a revision is
 * too large for the in-memory {@link RevisionRing} or has too many matches for one iteration, the
 * affected watchers become unsynced.
 *
 * <p>Confined to the dispatcher thread.
 *
 * <p>See also etcd's {@code watchableStore.notify} and {@code newWatcherBatch}.
 */
final class SyncedWatcherNotifier {
  private static final int MAX_REVISIONS_PER_ITERATION = 64;

  private final RevisionRing ring;
  private final WatcherRegistry registry;
  private final EventSender sender;
  private final WatchPermissionChecker permissionChecker;
  private final WatchLimits limits;
  private final Function<RevisionBatch, RevisionEvents> eventsOf;
  private final List<WatcherSet<Watcher>> matchedSets = new ArrayList<>();

  SyncedWatcherNotifier(
      WatcherRegistry registry,
      EventSender sender,
      WatchPermissionChecker permissionChecker,
      UnsyncedWatcherSyncer.Dependencies dependencies) {
    this.ring = dependencies.ring();
    this.registry = registry;
    this.sender = sender;
    this.permissionChecker = permissionChecker;
    this.limits = dependencies.limits();
    this.eventsOf = dependencies.eventsOf();
  }

  /**
   * Queues the events of a bounded number of new revisions for the synced watchers, and returns the
   * work done.
   */
  int notifySynced() {
    int revisions = registry.notifications.isEmpty() ? matchNewRevisions() : 0;
    // Check even without new revisions, so that an idle watcher that lost permission is canceled
    // immediately.
    permissionChecker.checkIfRequested();
    return revisions + registry.notifications.runSome();
  }

  private int matchNewRevisions() {
    long from = registry.notifiedRevision() + 1;
    long newest = ring.newestRevision();
    if (from > newest) {
      return 0;
    }
    long lastRevision = matchRevisions(from, newest);
    if (lastRevision < from) {
      KeyRange changedKeys = ring.keyRangeOf(from);
      if (changedKeys == null) {
        // The revision is not in memory (it was evicted, or came with a Raft snapshot), so the
        // watchers must read it from the store.
        registry.markUnsynced(newest, KeyRange.ALL);
      } else {
        registry.markUnsynced(from, changedKeys);
      }
      return 1;
    }
    for (WatcherSet<Watcher> set : matchedSets) {
      EventBatch batch = Objects.requireNonNull(set.eventBatch);
      set.eventBatch = null;
      registry.notifications.add(set.toList(), watcher -> send(watcher, batch, lastRevision));
    }
    matchedSets.clear();
    registry.advanceNotifiedRevision(lastRevision);
    return (int) (lastRevision - from + 1);
  }

  /**
   * Collects the events for the synced watchers from revision {@code from} on, up to the limits of
   * one iteration. Returns the last revision covered, or {@code from - 1} if none.
   */
  private long matchRevisions(long from, long newest) {
    int maxRevisions = Math.min(MAX_REVISIONS_PER_ITERATION, limits.maxBatchRevisions());
    long last = Math.min(newest, from + maxRevisions - 1);
    long bytes = 0;
    long matchesLeft = limits.maxMatches();
    long revision = from;
    while (revision <= last) {
      RevisionBatch batch = ring.get(revision);
      if (batch == null) {
        break;
      }
      bytes += batch.bytes();
      if (revision > from && bytes > limits.maxBatchBytes()) {
        break;
      }
      List<WatcherSet<Watcher>> matched =
          registry.synced().match(eventsOf.apply(batch), matchesLeft);
      if (matched == null) {
        break;
      }
      matchesLeft -= registry.synced().matches();
      accumulate(matched);
      revision++;
    }
    return revision - 1;
  }

  private void accumulate(List<WatcherSet<Watcher>> matched) {
    for (WatcherSet<Watcher> set : matched) {
      EventBatch eventBatch = set.eventBatch;
      if (eventBatch == null) {
        eventBatch = new EventBatch();
        set.eventBatch = eventBatch;
        matchedSets.add(set);
      }
      long bytes = set.pendingBytes();
      eventBatch.add(set.takePending(), bytes);
    }
  }

  private void send(Watcher watcher, EventBatch batch, long lastRevision) {
    List<EncodedEvent> events = batch.eventsFrom(watcher.minRev());
    if (events.isEmpty() || !watcher.isActive()) {
      return;
    }
    long firstRevision = events.get(0).revision();
    if (sender.trySend(watcher, events, lastRevision, ring.publishedNanos(firstRevision))) {
      watcher.advanceMinRev(lastRevision + 1);
    } else {
      // The send queue is full. The watcher becomes a victim and later resumes at its first
      // undelivered event.
      registry.markVictim(watcher, firstRevision);
    }
  }
}
