package io.tidemark.watch;

import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link CatchUpTask}s of one dispatcher. The dispatcher never has more than {@link
 * #MAX_TASKS} tasks in flight, so neither queue can overflow.
 *
 * <p>Thread-safe. The dispatcher calls {@link #submit} and {@link #pollCompleted}; the catch-up
 * threads call {@link #doWork}.
 */
final class CatchUpWorker {
  static final int MAX_TASKS = 2;

  private final Queue<CatchUpTask> submitted = new ArrayBlockingQueue<>(MAX_TASKS);
  private final Queue<CatchUpTask> completed = new ArrayBlockingQueue<>(MAX_TASKS);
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

  int doWork() {
    CatchUpTask task = submitted.poll();
    if (task == null) {
      return 0;
    }
    task.run();
    completed.add(task);
    onTaskCompleted.run();
    return 1;
  }
}
