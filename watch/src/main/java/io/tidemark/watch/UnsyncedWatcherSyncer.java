package io.tidemark.watch;

import io.tidemark.common.flow.Limit;
import io.tidemark.common.flow.Priority;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.UnsyncedWatcherGroup.TaskKind;
import io.tidemark.watch.history.RevisionRing;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.index.EventBatch;
import io.tidemark.watch.index.RevisionEvents;
import io.tidemark.watch.model.WatchLimits;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.function.Function;
import java.util.stream.Stream;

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
  private static final int MAX_TASKS = 2;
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

  /** etcd's {@code chanBufLen}: a victim that is further behind gets several revisions at once. */
  private static final int MAX_UNMERGED_REVISIONS = 128;

  /** Protobuf's limit on a message, less its header. */
  private static final long MAX_MESSAGE_BYTES = Integer.MAX_VALUE - 1024;

  private static final List<TaskKind> INLINE_KINDS =
      Arrays.stream(Priority.values())
          .flatMap(priority ->
              Stream.of(false, true).map(coalesce -> new TaskKind(priority, coalesce, null)))
          .toList();

  /**
   * The state and limits that all dispatchers and catch-up tasks share.
   *
   * @param eventsOf returns the events of a batch from the ring
   * @param maxScanBytes the bytes of history after which a catch-up task ends
   */
  record Dependencies(
      RevisionRing ring,
      WatchHistory watchHistory,
      WatchLimits limits,
      WatchCounters counters,
      Function<RevisionBatch, RevisionEvents> eventsOf,
      LargeRevision.Registry largeRevisions,
      long maxScanBytes) {}

  private final WatcherRegistry registry;
  private final WatchPermissionChecker permissionChecker;
  private final Dependencies dependencies;
  private final Runnable onSubmitted;
  private final Queue<CatchUpTask> submitted = new ArrayBlockingQueue<>(MAX_TASKS);
  private final Queue<CatchUpTask> completed = new ArrayBlockingQueue<>(MAX_TASKS);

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
      WatchPermissionChecker permissionChecker,
      Dependencies dependencies,
      Runnable onSubmitted) {
    this.registry = registry;
    this.permissionChecker = permissionChecker;
    this.dependencies = dependencies;
    this.onSubmitted = onSubmitted;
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
    for (TaskKind kind : INLINE_KINDS) {
      List<Watcher> watchers =
          unsynced.choose(kind, inlineFrom, Long.MAX_VALUE, WatcherTasks.MAX_PER_ITERATION, true);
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
    while (tasksInFlight < MAX_TASKS) {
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
    long minRev = first.minRev();
    long lowest = first.isOverdue() ? minRev : minRev - TASK_REVISION_WINDOW;
    watchers.addAll(
        unsynced.choose(
            TaskKind.of(first),
            lowest,
            minRev + TASK_REVISION_WINDOW,
            MAX_WATCHERS_PER_SYNC - 1,
            first.isOverdue()));
    return watchers;
  }

  private void submit(CatchUpTask task) {
    tasksInFlight++;
    submitted.add(task);
    onSubmitted.run();
  }

  /** Runs at most one submitted task, and returns their number. Thread-safe; blocks. */
  int runSubmittedTask() {
    CatchUpTask task = submitted.poll();
    if (task == null) {
      return 0;
    }
    task.run();
    completed.add(task);
    return 1;
  }

  /**
   * Delivers some results of each task that the catch-up threads have completed, and returns the
   * number of those tasks.
   */
  int processCompletedTasks() {
    for (CatchUpTask task = completed.poll(); task != null; task = completed.poll()) {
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
    if (!half.isEmpty() && tasksInFlight < MAX_TASKS) {
      // Retry half of the watchers in their own task now. If they were requeued, they would be
      // grouped with the other half and exceed the limits again.
      submit(newTask(half));
    }
    List<Watcher> watchers = task.watchers();
    CachedEvents cached = task.cachedEvents(registry);
    int end = Math.min(watchers.size(), task.deliveredWatchers + count);
    for (int i = task.deliveredWatchers; i < end; i++) {
      Watcher watcher = watchers.get(i);
      if (watcher.catchUpTask == task) { // Otherwise it was canceled or moved to another task.
        watcher.recordScan(task.lastRevision());
        complete(watcher, task, i, cached);
        long scanCost =
            i == 0 ? Math.max(0, task.scannedBytes() - UnsyncedWatcherGroup.MIN_TASK_COST) : 0;
        registry.unsynced().charge(watcher, WATCHER_COST + task.producedBytes(i) + scanCost);
      }
    }
    task.deliveredWatchers = end;
    if (end == watchers.size()) {
      cached.finish();
    }
  }

  private void complete(Watcher watcher, CatchUpTask task, int index, CachedEvents cached) {
    if (watcher.nextChunk != null) {
      completeChunk(watcher, task, cached);
    } else if (task.exceedsMemoryLimit(index)) {
      // If the synced watchers have yet to be notified of this revision, the watcher becomes synced
      // for now, and unsynced again when they are.
      long revision = task.oversizedRevision();
      if (revision <= registry.notifiedRevision()) {
        LargeRevision large =
            dependencies.largeRevisions().get(watcher, revision, cached.origin.compactRevision());
        watcher.nextChunk = new LargeRevision.Position(large, 0);
      }
      registry.placeWatcher(watcher, revision);
    } else {
      completeBatch(watcher, task, task.eventBatch(index), cached);
    }
  }

  private void completeChunk(Watcher watcher, CatchUpTask task, CachedEvents cached) {
    LargeRevision.Chunk chunk = task.chunk();
    watcher.nextChunk = task.position();
    if (chunk == null) { // the revision is still being measured
      registry.placeWatcher(watcher, watcher.minRev());
    } else if (chunk.position().revision().bytes() > MAX_MESSAGE_BYTES
        && !watcher.spec.fragment()) {
      watcher.stream.client().recordRejection(Limit.RESPONSE_SIZE);
      registry.cancelWithReason(watcher, WatcherRegistry.RESPONSE_TOO_LARGE);
    } else {
      watcher.stream.cursor.offer(
          watcher, PendingBatch.Kind.PER_REVISION, List.of(chunk.events()), 0, cached);
      watcher.nextChunk = chunk.next();
      registry.placeWatcher(watcher, watcher.minRev() + (chunk.next() == null ? 1 : 0));
    }
  }

  private void completeBatch(
      Watcher watcher, CatchUpTask task, EventBatch batch, CachedEvents cached) {
    long lastRevision = Math.max(watcher.minRev() - 1, task.lastRevision());
    int index = batch.indexOf(watcher.minRev());
    if (index < batch.events().size()) {
      PendingBatch.Kind kind = PendingBatch.Kind.PER_REVISION;
      if (task.coalesces()) {
        kind = PendingBatch.Kind.COALESCED;
      } else if (!watcher.wasSynced
          || (watcher.wasVictim && batch.revisions() > MAX_UNMERGED_REVISIONS)) {
        kind = PendingBatch.Kind.MERGED;
      }
      watcher.stream.cursor.offer(watcher, kind, batch.events(), index, cached);
      watcher.raiseMinProgressRevision(lastRevision);
      watcher.stream.watchers.raiseMinProgressRevision(lastRevision);
    }
    registry.placeWatcher(watcher, lastRevision + 1);
  }
}
