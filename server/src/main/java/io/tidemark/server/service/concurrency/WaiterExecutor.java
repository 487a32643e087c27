package io.tidemark.server.service.concurrency;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs the reads of Lock and Election calls on a few scan threads, however many waiters wake at the
 * same time. It never rejects a task, because the waiter would lose its position in the queue.
 *
 * <p>The task queue holds at most one task per open call, whose number is bounded, and one per
 * pending key cleanup. Thread-safe.
 */
final class WaiterExecutor implements Executor {
  private static final int MAX_WORKERS = 2;

  /** After this many tasks, a worker yields its thread to other scans. */
  private static final int MAX_TASKS_PER_DRAIN = 64;

  private final Executor delegate;
  private final Queue<Runnable> queue = new ConcurrentLinkedQueue<>();
  private final AtomicInteger activeWorkers = new AtomicInteger();

  /**
   * Creates the executor.
   *
   * @param delegate must not reject tasks until the member stops
   */
  WaiterExecutor(Executor delegate) {
    this.delegate = delegate;
  }

  @Override
  public void execute(Runnable task) {
    queue.add(task);
    scheduleDrain();
  }

  private void scheduleDrain() {
    if (activeWorkers.getAndUpdate(active -> Math.min(MAX_WORKERS, active + 1)) == MAX_WORKERS) {
      return;
    }
    try {
      delegate.execute(this::drain);
    } catch (RejectedExecutionException stopped) {
      activeWorkers.decrementAndGet();
      queue.clear();
    }
  }

  private void drain() {
    try {
      Runnable task = queue.poll();
      for (int done = 1; task != null; done++) {
        task.run();
        task = done < MAX_TASKS_PER_DRAIN ? queue.poll() : null;
      }
    } finally {
      activeWorkers.decrementAndGet();
      // Reschedule if tasks remain. This includes a task added after the last poll, for which
      // execute() started no worker because MAX_WORKERS were still active.
      if (!queue.isEmpty()) {
        scheduleDrain();
      }
    }
  }
}
