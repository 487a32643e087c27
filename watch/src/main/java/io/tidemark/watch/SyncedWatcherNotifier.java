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

/**
 * Hands new revisions to the synced watchers, in order. What arrived since the last turn is matched
 * first and then handed over as one list for each watcher, so that under load a watcher costs one
 * message per turn and not one per revision; when nothing waits, a turn is one revision. A revision
 * that is too large for the ring, or has too many matches for a turn, is left to catching up.
 *
 * <p>Thread: dispatcher.
 */
final class SyncedWatcherNotifier {
  private static final int MAX_REVISIONS_PER_ITERATION = 64;

  private final RevisionRing ring;
  private final WatcherRegistry registry;
  private final EventSender sender;
  private final WatchPermissionChecker permissionChecker;
  private final WatchLimits limits;
  private final List<WatcherSet<Watcher>> matchedSets = new ArrayList<>();

  SyncedWatcherNotifier(
      RevisionRing ring,
      WatcherRegistry registry,
      EventSender sender,
      WatchPermissionChecker permissionChecker,
      WatchLimits limits) {
    this.ring = ring;
    this.registry = registry;
    this.sender = sender;
    this.permissionChecker = permissionChecker;
    this.limits = limits;
  }

  /** One bounded turn; says how many revisions were dispatched. */
  int notifySynced() {
    long from = registry.notifiedRevision() + 1;
    long newest = ring.newestRevision();
    permissionChecker
        .checkIfRequested(); // also without new revisions: an idle watcher is cancelled at once
    if (from > newest) {
      return 0;
    }
    long lastRevision = matchRevisions(from, newest);
    if (lastRevision < from) {
      KeyRange changedKeys = ring.keyRangeOf(from);
      if (changedKeys == null) {
        // Evicted before it was read, or a snapshot brought it: the store has it.
        registry.markUnsynced(newest, KeyRange.ALL);
      } else {
        registry.markUnsynced(from, changedKeys);
      }
      return 1;
    }
    for (WatcherSet<Watcher> set : matchedSets) {
      send(set, lastRevision);
    }
    matchedSets.clear();
    registry.advanceNotifiedRevision(lastRevision);
    ring.markNotified(lastRevision);
    return (int) (lastRevision - from + 1);
  }

  /** Matches what fits into one turn; the last revision of it. */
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
          registry.synced().match(new RevisionEvents(batch), matchesLeft);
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

  private void send(WatcherSet<Watcher> set, long lastRevision) {
    EventBatch eventBatch = set.eventBatch;
    set.eventBatch = null;
    if (eventBatch == null) {
      return;
    }
    // Backwards, as a member that leaves is replaced by the last one.
    for (int i = set.size() - 1; i >= 0; i--) {
      Watcher watcher = set.get(i);
      List<EncodedEvent> events = eventBatch.eventsFrom(watcher.minRev());
      if (events.isEmpty()) {
        continue;
      }
      if (sender.trySend(watcher, events, lastRevision)) {
        watcher.advanceMinRev(lastRevision + 1);
      } else {
        // Nothing before the first of them is wanted.
        registry.markVictim(watcher, events.get(0).revision());
      }
    }
  }
}
