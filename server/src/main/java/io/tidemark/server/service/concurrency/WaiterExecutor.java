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
  private static final int TURNS_MAX = 2;

  /** Then others get the thread. */
  private static final int TASKS_A_TURN = 64;

  private final Executor threads;
  private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
  private final AtomicInteger turns = new AtomicInteger();

  /**
   * @param threads refuses nothing until the member stops
   */
  WaiterExecutor(Executor threads) {
    this.threads = threads;
  }

  @Override
  public void execute(Runnable task) {
    waiting.add(task);
    wake();
  }

  private void wake() {
    if (turns.getAndUpdate(now -> Math.min(TURNS_MAX, now + 1)) == TURNS_MAX) {
      return;
    }
    try {
      threads.execute(this::turn);
    } catch (RejectedExecutionException stopped) {
      turns.decrementAndGet();
      waiting.clear();
    }
  }

  private void turn() {
    try {
      Runnable task = waiting.poll();
      for (int done = 1; task != null; done++) {
        task.run();
        task = done < TASKS_A_TURN ? waiting.poll() : null;
      }
    } finally {
      turns.decrementAndGet();
      // Also for those that came after the last look, when no further turn was to be had.
      if (!waiting.isEmpty()) {
        wake();
      }
    }
  }
}
