package io.tidemark.watch;

import io.tidemark.common.flow.Limit;
import io.tidemark.common.flow.Priority;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.index.RevisionEvents;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchLimits;
import io.tidemark.watch.model.WatchMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Catches up the unsynced watchers; the counterpart of etcd's {@code syncWatchers}. Watchers at
 * most {@link #MAX_INLINE_LAG_REVISIONS} behind are served on the dispatcher thread from the
 * in-memory ring of recent revisions, so that they become synced without missing or repeating an
 * event. The others are served by the catch-up threads, one bounded scan at a time, in the fair
 * order of {@link UnsyncedWatcherGroup}.
 *
 * <p>Confined to the dispatcher thread.
 */
final class UnsyncedWatcherSyncer {
  private static final long MAX_INLINE_LAG_REVISIONS = 256;

  /**
   * Watchers whose {@code minRev} is within this distance of the watcher whose turn it is share its
   * catch-up task, so that one scan serves them all.
   */
  private static final long TASK_REVISION_WINDOW = 4_096;

  private static final int MAX_WATCHERS_PER_SYNC = 8_192;

  /**
   * The results of a large task are delivered over several iterations, so that it delays neither
   * synced watchers nor the tasks of another priority.
   */
  private static final int MAX_DELIVERIES_PER_ITERATION = 256;

  /** The bytes that a flow is charged for the work on each of its watchers in a task. */
  private static final long WATCHER_COST = 1_024;

  private static final List<Priority> PRIORITIES = List.of(Priority.values());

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
  private final CatchUpWorker catchUpWorker;

  /** The completed tasks with undelivered results. They still count as in flight. */
  private final List<CatchUpTask> delivering = new ArrayList<>();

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
      CatchUpWorker catchUpWorker) {
    this.registry = registry;
    this.sender = sender;
    this.permissionChecker = permissionChecker;
    this.dependencies = dependencies;
    this.catchUpWorker = catchUpWorker;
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
    int started = 0;
    for (Priority priority : PRIORITIES) {
      List<Watcher> watchers =
          unsynced.choose(
              priority, inlineFrom, Long.MAX_VALUE, WatcherTasks.MAX_PER_ITERATION, true);
      if (!watchers.isEmpty()) {
        CatchUpTask task = newTask(watchers);
        task.runFromRing();
        deliver(task, watchers.size());
        started++;
      }
    }
    return started;
  }

  private int submitBackgroundTasks(UnsyncedWatcherGroup unsynced) {
    int started = 0;
    while (tasksInFlight < CatchUpWorker.MAX_TASKS) {
      Watcher next = unsynced.peekReady();
      // Wait for the other watchers of a partly delivered task, which can share the next scan too.
      if (next == null
          || delivering.stream().anyMatch(task -> task.priority() == next.priority())) {
        break;
      }
      submit(newTask(chooseWatchers(unsynced)));
      started++;
    }
    return started;
  }

  /** Dequeues the watcher whose turn it is, followed by those that can share its scan. */
  private static List<Watcher> chooseWatchers(UnsyncedWatcherGroup unsynced) {
    Watcher first = unsynced.pollReady();
    List<Watcher> watchers = new ArrayList<>(List.of(first));
    if (!first.isStreaming()) {
      long minRev = first.minRev();
      long lowest = first.isOverdue() ? minRev : minRev - TASK_REVISION_WINDOW;
      watchers.addAll(
          unsynced.choose(
              first.priority(),
              lowest,
              minRev + TASK_REVISION_WINDOW,
              MAX_WATCHERS_PER_SYNC - 1,
              first.isOverdue()));
    }
    return watchers;
  }

  private void submit(CatchUpTask task) {
    tasksInFlight++;
    catchUpWorker.submit(task);
  }

  /**
   * Delivers some results of each task that the catch-up threads have completed, and returns the
   * number of those tasks.
   */
  int processCompletedTasks() {
    for (CatchUpTask task = catchUpWorker.pollCompleted();
        task != null;
        task = catchUpWorker.pollCompleted()) {
      delivering.add(task);
    }
    int tasks = delivering.size();
    for (int i = 0; i < tasks; i++) {
      CatchUpTask task = delivering.remove(0);
      // A task that must be split is delivered at once, because one half needs its thread.
      int count =
          task.oversizedRevision() > 0 ? MAX_WATCHERS_PER_SYNC : MAX_DELIVERIES_PER_ITERATION;
      if (task.deliveredWatchers + count < task.watchers().size()) {
        delivering.add(task);
      } else {
        tasksInFlight--;
      }
      deliver(task, count);
    }
    return tasks;
  }

  private CatchUpTask newTask(List<Watcher> watchers) {
    CatchUpTask task = new CatchUpTask(watchers, registry.retained(), dependencies);
    for (Watcher watcher : watchers) {
      watcher.catchUpTask = task;
    }
    return task;
  }

  /** Delivers the results of at most {@code count} more watchers of a task. */
  private void deliver(CatchUpTask task, int count) {
    RuntimeException failure = task.failure();
    if (failure != null) {
      throw failure;
    }
    permissionChecker.checkIfRequested();

    oversizedRevision = Math.max(oversizedRevision, task.oversizedRevision());
    List<Watcher> half =
        task.watchersToSplitOff().stream().filter(watcher -> watcher.catchUpTask == task).toList();
    if (!half.isEmpty() && tasksInFlight < CatchUpWorker.MAX_TASKS) {
      // Retry half of the watchers in their own task now. If they were requeued, they would be
      // grouped with the other half and exceed the limits again.
      submit(newTask(half));
    }
    List<Watcher> watchers = task.watchers();
    int end = Math.min(watchers.size(), task.deliveredWatchers + count);
    for (int i = task.deliveredWatchers; i < end; i++) {
      Watcher watcher = watchers.get(i);
      if (watcher.catchUpTask == task) { // Otherwise it was canceled or moved to another task.
        watcher.recordScan(task.lastRevision());
        complete(watcher, task, i);
        long scanCost =
            i == 0 ? Math.max(0, task.scannedBytes() - UnsyncedWatcherGroup.MIN_TASK_COST) : 0;
        registry.unsynced().charge(watcher, WATCHER_COST + task.producedBytes(i) + scanCost);
      }
    }
    task.deliveredWatchers = end;
  }

  private void complete(Watcher watcher, CatchUpTask task, int index) {
    long lastRevision = Math.max(watcher.minRev() - 1, task.lastRevision());
    if (watcher.isStreaming()) {
      completeFragment(watcher, task.events(index), task.nextSub());
    } else if (!task.exceedsMemoryLimit(index)) {
      send(watcher, task.events(index), lastRevision);
    } else if (watcher.acceptsFragments()) {
      startStreaming(watcher, task.oversizedRevision());
    } else if (!task.oversizedEvents().isEmpty()) {
      send(watcher, task.oversizedEvents(), task.oversizedRevision());
    } else {
      watcher.stream.client().recordRejection(Limit.RESPONSE_SIZE);
      registry.cancelWithReason(watcher, WatcherRegistry.RESPONSE_TOO_LARGE);
    }
  }

  /** Starts streaming a revision that does not fit into memory, one fragment at a time. */
  private void startStreaming(Watcher watcher, long revision) {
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

  /** Queues all unsent events of a watcher up to {@code lastRevision}, or makes it a victim. */
  private void send(Watcher watcher, List<EncodedEvent> events, long lastRevision) {
    long next = lastRevision + 1;
    if (events.isEmpty()) {
      registry.placeWatcher(watcher, next);
      return;
    }
    if (!sender.trySend(watcher, events, lastRevision, WatchMessage.Events.FROM_HISTORY)) {
      registry.markVictim(watcher, watcher.minRev());
      return;
    }
    watcher.raiseMinProgressRevision(lastRevision);
    watcher.stream.watchers.raiseMinProgressRevision(lastRevision);
    registry.placeWatcher(watcher, next);
  }
}
