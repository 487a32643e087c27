package io.tidemark.watch;

import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import java.util.List;

/**
 * Brings lagging watchers back to the present. Those within {@link #NEAR_REVISIONS} of it are read
 * for inside the dispatcher's turn, so that they go live with nothing missed and nothing repeated;
 * the others by the cursor threads, stretch by stretch, in the order in which they got in line.
 *
 * <p>Thread: dispatcher.
 */
final class UnsyncedWatcherSyncer {
  private static final long NEAR_REVISIONS = 256;

  /** Watchers this far around the first in line are read for together. */
  private static final long GROUP_REVISIONS = 4_096;

  private static final int GROUP_WATCHERS_MAX = 8_192;

  /** What catching up works with. */
  record Dependencies(
      RevisionRing ring, WatchHistory history, WatchLimits limits, WatchCounters counters) {}

  private final WatcherRegistry roster;
  private final EventSender delivery;
  private final WatchPermissionChecker permissions;
  private final Dependencies work;
  private final CatchUpQueue handoff;
  private final Runnable onHanded;
  private int jobs;

  /** The newest revision that had to be read in portions, which takes the cursor threads. */
  private long tooLarge;

  UnsyncedWatcherSyncer(
      WatcherRegistry roster,
      EventSender delivery,
      WatchPermissionChecker permissions,
      Dependencies work,
      CatchUpQueue handoff,
      Runnable onHanded) {
    this.roster = roster;
    this.delivery = delivery;
    this.permissions = permissions;
    this.work = work;
    this.handoff = handoff;
    this.onHanded = onHanded;
  }

  /** Starts what can be started now. */
  int start() {
    UnsyncedWatcherGroup lagging = roster.lagging();
    if (lagging.first() == null) {
      return 0;
    }
    return startNear(lagging) + startFar(lagging);
  }

  private int startNear(UnsyncedWatcherGroup lagging) {
    long near = Math.max(work.ring().wholeFrom(), roster.dispatched() + 1 - NEAR_REVISIONS);
    near = Math.max(near, tooLarge + 1);
    // Only as far back as the ring still reaches: the dispatcher never reads the disk.
    while (near <= roster.dispatched() && work.ring().get(near) == null) {
      near++;
    }
    if (lagging.highestReadyCursor() < near) {
      return 0;
    }
    CatchUpTask job = job(lagging.take(near, Long.MAX_VALUE, GROUP_WATCHERS_MAX));
    job.runInMemory();
    complete(job);
    return 1;
  }

  private int startFar(UnsyncedWatcherGroup lagging) {
    int started = 0;
    while (jobs < handoff.jobsMax()) {
      Watcher first = lagging.first();
      if (first == null) {
        break;
      }
      long cursor = first.nextRevision();
      long lowest = Math.max(1, cursor - GROUP_REVISIONS);
      CatchUpTask job = job(lagging.take(lowest, cursor + GROUP_REVISIONS, GROUP_WATCHERS_MAX));
      hand(job);
      started++;
    }
    return started;
  }

  private void hand(CatchUpTask job) {
    jobs++;
    handoff.hand(job);
    onHanded.run();
  }

  /** Takes in what the cursor threads finished. */
  int finish() {
    int finished = 0;
    for (CatchUpTask job = handoff.finished(); job != null; job = handoff.finished()) {
      jobs--;
      complete(job);
      finished++;
    }
    return finished;
  }

  private CatchUpTask job(List<Watcher> watchers) {
    CatchUpTask job = new CatchUpTask(watchers, work);
    for (Watcher watcher : watchers) {
      watcher.job = job;
    }
    return job;
  }

  private void complete(CatchUpTask job) {
    RuntimeException failure = job.failure();
    if (failure != null) {
      throw failure;
    }
    permissions.run();
    roster.compact(job.compactedBelow());
    tooLarge = Math.max(tooLarge, job.tooLarge());
    List<Watcher> half = job.half().stream().filter(watcher -> watcher.job == job).toList();
    if (!half.isEmpty() && jobs < handoff.jobsMax()) {
      hand(job(half)); // at once: in line they would meet the others again
    }
    List<Watcher> watchers = job.watchers();
    for (int i = 0; i < watchers.size(); i++) {
      Watcher watcher = watchers.get(i);
      if (watcher.job != job) {
        continue; // it ended meanwhile, or reads on
      }
      if (job.isStuck(i)) {
        roster.fail(watcher, WatcherRegistry.TOO_LARGE);
      } else {
        complete(watcher, job.events(i), job.covered());
      }
    }
  }

  private void complete(Watcher watcher, List<EncodedEvent> events, long covered) {
    long next = Math.max(watcher.nextRevision(), covered + 1);
    if (events.isEmpty()) {
      roster.settle(watcher, next);
      return;
    }
    if (!delivery.offer(watcher, events, covered)) {
      roster.park(watcher, watcher.nextRevision());
      return;
    }
    watcher.readyFrom(covered);
    watcher.stream.watchers.ready(watcher);
    roster.settle(watcher, next);
  }
}
