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
  private static final int REVISIONS_MAX = 64;

  private final RevisionRing ring;
  private final WatcherRegistry roster;
  private final EventSender delivery;
  private final WatchPermissionChecker permissions;
  private final WatchLimits limits;
  private final List<WatcherSet<Watcher>> touched = new ArrayList<>();

  SyncedWatcherNotifier(
      RevisionRing ring,
      WatcherRegistry roster,
      EventSender delivery,
      WatchPermissionChecker permissions,
      WatchLimits limits) {
    this.ring = ring;
    this.roster = roster;
    this.delivery = delivery;
    this.permissions = permissions;
    this.limits = limits;
  }

  /** One bounded turn; says how many revisions were dispatched. */
  int run() {
    long from = roster.dispatched() + 1;
    long newest = ring.newest();
    permissions.run(); // also without new revisions: an idle watcher is cancelled at once
    if (from > newest) {
      return 0;
    }
    long covered = collect(from, newest);
    if (covered < from) {
      KeyRange span = ring.spanOf(from);
      if (span == null) {
        // Evicted before it was read, or a snapshot brought it: the store has it.
        roster.loseLive(newest, KeyRange.ALL);
      } else {
        roster.loseLive(from, span);
      }
      return 1;
    }
    for (WatcherSet<Watcher> group : touched) {
      hand(group, covered);
    }
    touched.clear();
    roster.dispatchedTo(covered);
    ring.handed(covered);
    return (int) (covered - from + 1);
  }

  /** Matches what fits into one turn; the last revision of it. */
  private long collect(long from, long newest) {
    int revisionsMax = Math.min(REVISIONS_MAX, limits.listRevisionsMax());
    long last = Math.min(newest, from + revisionsMax - 1);
    long bytes = 0;
    long matchesLeft = limits.matchesMax();
    long revision = from;
    while (revision <= last) {
      RevisionBatch batch = ring.get(revision);
      if (batch == null) {
        break;
      }
      bytes += batch.bytes();
      if (revision > from && bytes > limits.listBytesMax()) {
        break;
      }
      List<WatcherSet<Watcher>> matched =
          roster.index().match(new RevisionEvents(batch), matchesLeft);
      if (matched == null) {
        break;
      }
      matchesLeft -= roster.index().matches();
      keep(matched);
      revision++;
    }
    return revision - 1;
  }

  private void keep(List<WatcherSet<Watcher>> matched) {
    for (WatcherSet<Watcher> group : matched) {
      EventBatch run = group.turn;
      if (run == null) {
        run = new EventBatch();
        group.turn = run;
        touched.add(group);
      }
      long bytes = group.pendingBytes();
      run.add(group.takePending(), bytes);
    }
  }

  private void hand(WatcherSet<Watcher> group, long covered) {
    EventBatch run = group.turn;
    group.turn = null;
    if (run == null) {
      return;
    }
    // Backwards, as a member that leaves is replaced by the last one.
    for (int i = group.size() - 1; i >= 0; i--) {
      Watcher watcher = group.member(i);
      List<EncodedEvent> events = run.from(watcher.nextRevision());
      if (events.isEmpty()) {
        continue;
      }
      if (delivery.offer(watcher, events, covered)) {
        watcher.moveTo(covered + 1);
      } else {
        // Nothing before the first of them is wanted.
        roster.park(watcher, events.get(0).revision());
      }
    }
  }
}
