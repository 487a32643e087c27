package io.tidemark.common.flow;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.DaemonThreads;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A fixed thread pool that takes its tasks from a {@link FairQueue}. How much a read scans is not
 * known in advance, so a flow is also charged for the time that its tasks run, at a byte per
 * nanosecond.
 *
 * <p>The queue is bounded by the memory that its tasks hold. A task that exceeds the bound, or its
 * client's share of it, is rejected with {@link RejectedExecutionException}, unless the queue is
 * empty. Thread-safe.
 */
public final class FairExecutor implements Executor {
  /** The estimated heap that a queued call holds, besides its request message. */
  public static final int TASK_OVERHEAD_BYTES = 8 * 1024;

  /** The number of tasks that {@link #executeInternal} may have queued. */
  private static final int MAX_INTERNAL_TASKS = 64;

  private final ThreadPoolExecutor pool;
  private final long maxQueuedBytes;

  @GuardedBy("this")
  private final FairQueue<Task> queue = new FairQueue<>();

  /**
   * A task of a flow. Any other {@link Runnable} belongs to the {@linkplain Flow#shared shared
   * flow}.
   *
   * @param bytes the memory that the task holds while it is queued; at least {@link
   *     #TASK_OVERHEAD_BYTES}
   */
  public record Task(Flow flow, long bytes, Runnable action) implements Runnable {
    @Override
    public void run() {
      action.run();
    }
  }

  /**
   * Creates the pool, whose threads start on demand.
   *
   * @param maxQueuedTasks sets the bound of the queue, as a number of tasks of the smallest size
   */
  public FairExecutor(String threadNamePrefix, int threads, int maxQueuedTasks) {
    this.maxQueuedBytes = (long) maxQueuedTasks * TASK_OVERHEAD_BYTES;
    // The pool's own queue holds one call of runNext for each task in the fair queue.
    this.pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(maxQueuedTasks + MAX_INTERNAL_TASKS),
            DaemonThreads.numberedFactory(threadNamePrefix));
  }

  @Override
  public void execute(Runnable action) {
    enqueue(
        action instanceof Task task
            ? task
            : new Task(Flow.shared(Priority.NORMAL), TASK_OVERHEAD_BYTES, action),
        true);
  }

  /**
   * Runs a task of the member itself, even if the queue is full. The caller must keep at most a few
   * such tasks queued.
   */
  public void executeInternal(Runnable action) {
    enqueue(new Task(Flow.INTERNAL, TASK_OVERHEAD_BYTES, action), false);
  }

  private void enqueue(Task task, boolean bounded) {
    synchronized (this) {
      if (bounded && queue.size() > 0 && !queue.admits(task.flow, task.bytes, maxQueuedBytes)) {
        throw new RejectedExecutionException("the queue is full");
      }
      pool.execute(this::runNext);
      queue.add(task.flow, task, task.bytes);
    }
  }

  private void runNext() {
    Task task;
    synchronized (this) {
      task = Objects.requireNonNull(queue.poll());
    }
    long startNanos = System.nanoTime();
    task.run();
    long elapsedNanos = System.nanoTime() - startNanos;
    synchronized (this) {
      queue.charge(task.flow, elapsedNanos);
    }
  }

  /** Interrupts the running tasks. Queued tasks never run. */
  public void shutdownNow() {
    pool.shutdownNow();
  }

  /** Waits for the tasks that were running at {@link #shutdownNow}, at most for the timeout. */
  public void awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
    pool.awaitTermination(timeout, unit);
  }
}
