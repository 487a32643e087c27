package io.tidemark.watch;

import io.tidemark.watch.runtime.WorkerLoop;

/** Runs {@link CatchUpTask}s for unsynced watchers, one per loop iteration. Thread-safe. */
final class CatchUpWorker implements WorkerLoop.Worker {
  private final CatchUpQueue catchUpQueue;
  private final Runnable onTaskCompleted;

  CatchUpWorker(CatchUpQueue catchUpQueue, Runnable onTaskCompleted) {
    this.catchUpQueue = catchUpQueue;
    this.onTaskCompleted = onTaskCompleted;
  }

  @Override
  public int doWork() {
    CatchUpTask task = catchUpQueue.pollSubmitted();
    if (task == null) {
      return 0;
    }
    task.run();
    catchUpQueue.complete(task);
    onTaskCompleted.run();
    return 1;
  }

  @Override
  public long idleNanos() {
    return Long.MAX_VALUE;
  }
}
