package io.tidemark.watch;

import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Passes catch-up tasks from the dispatcher to the catch-up threads and back. The dispatcher never
 * has more tasks in flight than there are catch-up threads, so neither queue can overflow.
 *
 * <p>Thread-safe. The dispatcher calls {@link #submit} and {@link #pollCompleted}; the catch-up
 * threads call {@link #pollSubmitted} and {@link #complete}.
 */
final class CatchUpQueue {
  private final int maxTasks;
  private final Queue<CatchUpTask> submitted;
  private final Queue<CatchUpTask> completed;

  CatchUpQueue(int workerThreads) {
    this.maxTasks = workerThreads;
    this.submitted = new ArrayBlockingQueue<>(workerThreads);
    this.completed = new ArrayBlockingQueue<>(workerThreads);
  }

  int maxTasks() {
    return maxTasks;
  }

  void submit(CatchUpTask task) {
    submitted.add(task);
  }

  @Nullable CatchUpTask pollSubmitted() {
    return submitted.poll();
  }

  void complete(CatchUpTask task) {
    completed.add(task);
  }

  @Nullable CatchUpTask pollCompleted() {
    return completed.poll();
  }
}
