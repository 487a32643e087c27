package io.tidemark.watch;

import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Carries catch-up jobs from the dispatcher to the cursor threads and back. There are never more
 * jobs than cursor threads, so both queues always have room.
 *
 * <p>Thread: {@link #submit} and {@link #pollCompleted} dispatcher, {@link #pollSubmitted} and
 * {@link #completed} cursor.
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
