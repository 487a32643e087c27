package io.tidemark.watch;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.index.EventBatch;
import io.tidemark.watch.index.RevisionEvents;
import io.tidemark.watch.index.WatcherSet;
import io.tidemark.watch.model.WatchLimits;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Delivers new revisions to the synced watchers in order; the counterpart of etcd's {@code notify}.
 * It first matches the revisions that arrived since the last iteration and then offers each watcher
 * one event batch, which is sent as one response per revision. If a revision is too large for the
 * in-memory {@link RevisionRing} or has too many matches for one iteration, the affected watchers
 * become unsynced.
 *
 * <p>Confined to the dispatcher thread.
 *
 * <p>See also etcd's {@code watchableStore.notify} and {@code newWatcherBatch}.
 */
final class SyncedWatcherNotifier {
  private static final int MAX_REVISIONS_PER_ITERATION = 64;

  private final RevisionRing ring;
  private final WatcherRegistry registry;
  private final WatchPermissionChecker permissionChecker;
  private final WatchLimits limits;
  private final Function<RevisionBatch, RevisionEvents> eventsOf;
  private final List<WatcherSet<Watcher>> matchedSets = new ArrayList<>();

  /** The size of the revisions that {@link #matchRevisions} has covered. */
  private long matchedBytes;

  /** The events that are being offered, over several iterations if there are many watchers. */
  private @Nullable CachedEvents offering;

  SyncedWatcherNotifier(
      WatcherRegistry registry,
      WatchPermissionChecker permissionChecker,
      UnsyncedWatcherSyncer.Dependencies dependencies) {
    this.ring = dependencies.ring();
    this.registry = registry;
    this.permissionChecker = permissionChecker;
    this.limits = dependencies.limits();
    this.eventsOf = dependencies.eventsOf();
  }

  /**
   * Offers the events of a bounded number of new revisions to the synced watchers, and returns the
   * work done.
   */
  int notifySynced() {
    int revisions = registry.notifications.isEmpty() ? matchNewRevisions() : 0;
    // Check even without new revisions, so that an idle watcher that lost permission is canceled
    // immediately.
    permissionChecker.checkIfRequested();
    int work = revisions + registry.notifications.runSome();
    if (offering != null && registry.notifications.isEmpty()) {
      offering.finish();
      offering = null;
    }
    return work;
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
    if (!matchedSets.isEmpty()) {
      offerMatches(
          new CachedEvents.Origin(
              from, lastRevision, -1, ring.publishedNanos(from), matchedBytes, null));
    }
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
    matchedBytes = 0;
    long matchesLeft = limits.maxMatches();
    long revision = from;
    while (revision <= last) {
      RevisionBatch batch = ring.get(revision);
      if (batch == null) {
        break;
      }
      if (revision > from && matchedBytes + batch.bytes() > limits.maxBatchBytes()) {
        break;
      }
      List<WatcherSet<Watcher>> matched =
          registry.synced().match(eventsOf.apply(batch), matchesLeft);
      if (matched == null) {
        break;
      }
      matchesLeft -= registry.synced().matches();
      accumulate(matched);
      matchedBytes += batch.bytes();
      revision++;
    }
    return revision - 1;
  }

  private void accumulate(List<WatcherSet<Watcher>> matched) {
    for (WatcherSet<Watcher> set : matched) {
      EventBatch eventBatch = set.eventBatch;
      if (eventBatch == null) {
        eventBatch = new EventBatch(false);
        set.eventBatch = eventBatch;
        matchedSets.add(set);
      }
      long bytes = set.pendingBytes();
      eventBatch.add(set.takePending(), bytes);
    }
  }

  private void offerMatches(CachedEvents.Origin origin) {
    CachedEvents cached = new CachedEvents(registry, origin);
    for (WatcherSet<Watcher> set : matchedSets) {
      EventBatch batch = Objects.requireNonNull(set.eventBatch);
      set.eventBatch = null;
      cached.add(batch);
      registry.notifications.add(set.toList(), watcher -> offer(watcher, batch, cached));
    }
    matchedSets.clear();
    offering = cached;
  }

  private static void offer(Watcher watcher, EventBatch batch, CachedEvents cached) {
    int index = batch.indexOf(watcher.minRev());
    if (watcher.state == WatcherState.SYNCED && index < batch.events().size()) {
      watcher.stream.cursor.offer(
          watcher, PendingBatch.Kind.PER_REVISION, batch.events(), index, cached);
      watcher.setMinRev(cached.origin.lastRevision() + 1);
    }
  }
}
