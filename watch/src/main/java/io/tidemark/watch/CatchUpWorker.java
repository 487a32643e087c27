package io.tidemark.watch;

import io.tidemark.watch.runtime.WorkerLoop;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link CatchUpTask}s of one dispatcher, one per loop iteration. The dispatcher never has
 * more than {@link #THREADS} tasks in flight, so neither queue can overflow.
 *
 * <p>Thread-safe. The dispatcher calls {@link #submit} and {@link #pollCompleted}; the catch-up
 * threads call {@link #doWork}.
 */
final class CatchUpWorker implements WorkerLoop.Worker {
  static final int THREADS = 2;

  private final Queue<CatchUpTask> submitted = new ArrayBlockingQueue<>(THREADS);
  private final Queue<CatchUpTask> completed = new ArrayBlockingQueue<>(THREADS);
  private final Runnable onTaskSubmitted;
  private final Runnable onTaskCompleted;

  CatchUpWorker(Runnable onTaskSubmitted, Runnable onTaskCompleted) {
    this.onTaskSubmitted = onTaskSubmitted;
    this.onTaskCompleted = onTaskCompleted;
  }

  void submit(CatchUpTask task) {
    submitted.add(task);
    onTaskSubmitted.run();
  }

  @Nullable CatchUpTask pollCompleted() {
    return completed.poll();
  }

  @Override
  public int doWork() {
    CatchUpTask task = submitted.poll();
    if (task == null) {
      return 0;
    }
    task.run();
    completed.add(task);
    onTaskCompleted.run();
    return 1;
  }

  @Override
  public long idleNanos() {
    return Long.MAX_VALUE;
  }
}
