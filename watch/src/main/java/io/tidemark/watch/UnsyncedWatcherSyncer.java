package io.tidemark.watch;

import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.index.RevisionEvents;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import java.util.List;
import java.util.function.Function;

/**
 * Catches up the unsynced watchers; the counterpart of etcd's {@code syncWatchers}. Watchers at
 * most {@link #MAX_INLINE_LAG_REVISIONS} behind are served on the dispatcher thread from the
 * in-memory ring of recent revisions, so that they become synced without missing or repeating an
 * event. The others are served in FIFO order by the catch-up threads, one bounded scan at a time.
 *
 * <p>Confined to the dispatcher thread.
 */
final class UnsyncedWatcherSyncer {
  private static final long MAX_INLINE_LAG_REVISIONS = 256;

  /**
   * Watchers whose {@code minRev} is within this distance of the longest-waiting watcher's share
   * its catch-up task, so that one scan serves them all.
   */
  private static final long TASK_REVISION_WINDOW = 4_096;

  private static final int MAX_WATCHERS_PER_SYNC = 8_192;

  /**
   * The state and limits that all dispatchers and catch-up tasks share.
   *
   * @param eventsOf returns the events of a batch from the ring, for the synced watchers
   * @param maxScanBytes the bytes of history after which a catch-up task ends
   */
  record Dependencies(
      RevisionRing ring,
      WatchHistory watchHistory,
      WatchLimits limits,
      WatchCounters counters,
      Function<RevisionBatch, RevisionEvents> eventsOf,
      long maxScanBytes) {}

  private final WatcherRegistry registry;
  private final EventSender sender;
  private final WatchPermissionChecker permissionChecker;
  private final Dependencies dependencies;
  private final CatchUpQueue catchUpQueue;
  private final Runnable onTaskSubmitted;
  private int tasksInFlight;

  /**
   * The latest revision that was too large for a catch-up task. Only the catch-up threads may read
   * it, so catching up on the dispatcher thread starts after it.
   */
  private long oversizedRevision;

  UnsyncedWatcherSyncer(
      WatcherRegistry registry,
      EventSender sender,
      WatchPermissionChecker permissionChecker,
      Dependencies dependencies,
      CatchUpQueue catchUpQueue,
      Runnable onTaskSubmitted) {
    this.registry = registry;
    this.sender = sender;
    this.permissionChecker = permissionChecker;
    this.dependencies = dependencies;
    this.catchUpQueue = catchUpQueue;
    this.onTaskSubmitted = onTaskSubmitted;
  }

  /**
   * Catches up nearly synced watchers on this thread, and submits tasks for the others while a
   * catch-up thread is free. Returns the number of tasks started.
   */
  int syncWatchers() {
    UnsyncedWatcherGroup unsynced = registry.unsynced();
    if (unsynced.peekReady() == null) {
      return 0;
    }
    return syncInline(unsynced) + submitBackgroundTasks(unsynced);
  }

  private int syncInline(UnsyncedWatcherGroup unsynced) {
    long inlineFrom =
        Math.max(
            dependencies.ring().loadedFromRevision(),
            registry.notifiedRevision() + 1 - MAX_INLINE_LAG_REVISIONS);
    inlineFrom = Math.max(inlineFrom, oversizedRevision + 1);
    // Skip the revisions that are no longer in memory, because the dispatcher must never read from
    // disk.
    while (inlineFrom <= registry.notifiedRevision()
        && dependencies.ring().get(inlineFrom) == null) {
      inlineFrom++;
    }
    if (unsynced.highestReadyMinRev() < inlineFrom) {
      return 0;
    }
    CatchUpTask task = newTask(unsynced.choose(inlineFrom, Long.MAX_VALUE, MAX_WATCHERS_PER_SYNC));
    task.runFromRing();
    complete(task);
    return 1;
  }

  private int submitBackgroundTasks(UnsyncedWatcherGroup unsynced) {
    int started = 0;
    while (tasksInFlight < catchUpQueue.maxTasks()) {
      Watcher first = unsynced.peekReady();
      if (first == null) {
        break;
      }
      long minRev = first.minRev();
      long lowest = Math.max(1, minRev - TASK_REVISION_WINDOW);
      CatchUpTask task =
          newTask(
              first.isStreaming()
                  ? unsynced.chooseStreaming(first)
                  : unsynced.choose(lowest, minRev + TASK_REVISION_WINDOW, MAX_WATCHERS_PER_SYNC));
      submit(task);
      started++;
    }
    return started;
  }

  private void submit(CatchUpTask task) {
    tasksInFlight++;
    catchUpQueue.submit(task);
    onTaskSubmitted.run();
  }

  /**
   * Delivers the results of the tasks that the catch-up threads have completed, and returns their
   * number.
   */
  int processCompletedTasks() {
    int finished = 0;
    for (CatchUpTask task = catchUpQueue.pollCompleted();
        task != null;
        task = catchUpQueue.pollCompleted()) {
      tasksInFlight--;
      complete(task);
      finished++;
    }
    return finished;
  }

  private CatchUpTask newTask(List<Watcher> watchers) {
    CatchUpTask task = new CatchUpTask(watchers, dependencies);
    for (Watcher watcher : watchers) {
      watcher.catchUpTask = task;
    }
    return task;
  }

  private void complete(CatchUpTask task) {
    RuntimeException failure = task.failure();
    if (failure != null) {
      throw failure;
    }
    permissionChecker.checkIfRequested();
    registry.compact(task.compactRevision());
    oversizedRevision = Math.max(oversizedRevision, task.oversizedRevision());
    List<Watcher> half =
        task.watchersToSplitOff().stream().filter(watcher -> watcher.catchUpTask == task).toList();
    if (!half.isEmpty() && tasksInFlight < catchUpQueue.maxTasks()) {
      // Retry half of the watchers in their own task now. If they were requeued, they would be
      // grouped with the other half and exceed the limits again.
      submit(newTask(half));
    }
    List<Watcher> watchers = task.watchers();
    for (int i = 0; i < watchers.size(); i++) {
      Watcher watcher = watchers.get(i);
      if (watcher.catchUpTask != task) {
        continue; // The watcher was canceled or moved to another task.
      }
      if (watcher.isStreaming()) {
        completeFragment(watcher, task.events(i), task.nextSub());
      } else if (task.exceedsMemoryLimit(i)) {
        startStreaming(watcher, task.oversizedRevision());
      } else {
        complete(watcher, task.events(i), task.lastRevision());
      }
    }
  }

  /**
   * Starts streaming a revision that does not fit into memory, one fragment at a time. Cancels the
   * watcher if its client does not accept fragments.
   */
  private void startStreaming(Watcher watcher, long revision) {
    if (!watcher.spec.fragment() && !watcher.stream.unrequestedFragmentsAllowed) {
      registry.cancelWithReason(watcher, WatcherRegistry.RESPONSE_TOO_LARGE);
      return;
    }
    // Start sending fragments only if the synced watchers have been notified of this revision.
    // Otherwise the watcher becomes synced for now, and unsynced again when they are.
    if (revision <= registry.notifiedRevision()) {
      watcher.nextSub = 0;
    }
    registry.placeWatcher(watcher, revision);
  }

  private void completeFragment(Watcher watcher, List<EncodedEvent> events, int nextSub) {
    long revision = watcher.minRev();
    boolean more = nextSub != Watcher.NOT_STREAMING;
    if (!sender.trySendFragment(watcher, events, more)) {
      registry.markVictim(watcher, revision);
      return;
    }
    watcher.nextSub = nextSub;
    registry.placeWatcher(watcher, more ? revision : revision + 1);
  }

  private void complete(Watcher watcher, List<EncodedEvent> events, long lastRevision) {
    long next = Math.max(watcher.minRev(), lastRevision + 1);
    if (events.isEmpty()) {
      registry.placeWatcher(watcher, next);
      return;
    }
    if (!sender.trySend(watcher, events, lastRevision)) {
      registry.markVictim(watcher, watcher.minRev());
      return;
    }
    watcher.raiseMinProgressRevision(lastRevision);
    watcher.stream.watchers.updateMinProgressRevision(watcher);
    registry.placeWatcher(watcher, next);
  }
}
