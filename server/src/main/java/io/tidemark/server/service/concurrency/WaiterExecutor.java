package io.tidemark.server.service.concurrency;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * What calls that stand in queues have to read. However many are woken together, they take few
 * places on the threads for long reads, and none is refused: it would lose its place in the queue.
 * Holds one task at most for each open call, and those are bounded, and for each place that is
 * being given up. Any thread.
 */
final class WaiterExecutor implements Executor {
  private static final int MAX_WORKERS = 2;

  /** Then others get the thread. */
  private static final int MAX_TASKS_PER_DRAIN = 64;

  private final Executor delegate;
  private final Queue<Runnable> queue = new ConcurrentLinkedQueue<>();
  private final AtomicInteger activeWorkers = new AtomicInteger();

  /**
   * @param delegate refuses nothing until the member stops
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
      // Also for those that came after the last look, when no further turn was to be had.
      if (!queue.isEmpty()) {
        scheduleDrain();
      }
    }
  }
}
