package io.tidemark.watch;

import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import java.util.List;

/**
 * Brings lagging watchers back to the present. Those within {@link #MAX_INLINE_LAG_REVISIONS} of it
 * are read for inside the dispatcher's turn, so that they go live with nothing missed and nothing
 * repeated; the others by the cursor threads, stretch by stretch, in the order in which they got in
 * line.
 *
 * <p>Thread: dispatcher.
 */
final class UnsyncedWatcherSyncer {
  private static final long MAX_INLINE_LAG_REVISIONS = 256;

  /** Watchers this far around the first in line are read for together. */
  private static final long TASK_REVISION_WINDOW = 4_096;

  private static final int MAX_WATCHERS_PER_SYNC = 8_192;

  /** What catching up works with. */
  record Dependencies(
      RevisionRing ring, WatchHistory watchHistory, WatchLimits limits, WatchCounters counters) {}

  private final WatcherRegistry registry;
  private final EventSender sender;
  private final WatchPermissionChecker permissionChecker;
  private final Dependencies dependencies;
  private final CatchUpQueue catchUpQueue;
  private final Runnable onTaskSubmitted;
  private int tasksInFlight;

  /** The newest revision that had to be read in portions, which takes the cursor threads. */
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

  /** Starts what can be started now. */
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
    // Only as far back as the ring still reaches: the dispatcher never reads the disk.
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

  /** Takes in what the cursor threads finished. */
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
      submit(newTask(half)); // at once: in line they would meet the others again
    }
    List<Watcher> watchers = task.watchers();
    for (int i = 0; i < watchers.size(); i++) {
      Watcher watcher = watchers.get(i);
      if (watcher.catchUpTask != task) {
        continue; // it ended meanwhile, or reads on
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

  /** A revision that does not fit into memory is read and sent one fragment at a time. */
  private void startStreaming(Watcher watcher, long revision) {
    if (!watcher.spec.fragment() && !watcher.stream.unrequestedFragmentsAllowed) {
      registry.cancelWithReason(watcher, WatcherRegistry.RESPONSE_TOO_LARGE);
      return;
    }
    // A watcher that is ahead of the notifier becomes synced, and returns when the notifier
    // arrives.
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
