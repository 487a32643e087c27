package io.tidemark.common.flow;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.concurrent.DaemonThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A fixed thread pool that takes its tasks from a {@link FairQueue}. How much a read scans is not
 * known in advance, so a flow is also charged for the time that its tasks run, at a byte per
 * nanosecond. A task is never interrupted, so a pool can keep spare threads for the clients that
 * have none running.
 *
 * <p>A {@link Task} always waits for its turn. The memory for open calls bounds the queue, because
 * the tasks of ended calls are removed as it grows. Any other {@link Runnable} is rejected with
 * {@link RejectedExecutionException} while {@value #MAX_SHARED_TASKS} are queued. Thread-safe.
 */
public final class FairExecutor implements Executor {
  /** What a flow is charged for a call, besides the time that it runs. */
  public static final int TASK_OVERHEAD_BYTES = 8 * 1024;

  static final int MAX_SHARED_TASKS = 20_000;
  static final int MIN_PURGE_SIZE = 1024;

  private final ExecutorService pool;
  private final int threads;
  private final int maxThreads;

  @GuardedBy("this")
  private final FairQueue<Task> queue = new FairQueue<>();

  /** The client of each running task. */
  @GuardedBy("this")
  private final List<ClientAccount> running = new ArrayList<>();

  /** The calls of {@link #runTasks} that have been submitted and have not ended. */
  @GuardedBy("this")
  private int workers;

  /** The size of the queue at which the tasks of ended calls are removed. */
  @GuardedBy("this")
  private int purgeSize = MIN_PURGE_SIZE;

  /**
   * A task of a flow. Any other {@link Runnable} belongs to the {@linkplain Flow#shared shared
   * flow}.
   *
   * @param bytes the cost of the task in the fair order
   * @param scope the scope of the task's call, or null if the caller bounds such tasks. Once it is
   *     closed, the action may run early on any thread, and must return at once.
   */
  public record Task(Flow flow, long bytes, @Nullable CallScope scope, Runnable action)
      implements Runnable {
    @Override
    public void run() {
      action.run();
    }
  }

  /** Creates a pool without spare threads. */
  public FairExecutor(String threadNamePrefix, int threads) {
    this(threadNamePrefix, threads, 0);
  }

  /**
   * Creates the pool, whose threads start on demand.
   *
   * @param spareThreads further threads, for clients that have no task running
   */
  public FairExecutor(String threadNamePrefix, int threads, int spareThreads) {
    this.threads = threads;
    this.maxThreads = threads + spareThreads;
    this.pool =
        Executors.newFixedThreadPool(maxThreads, DaemonThreads.numberedFactory(threadNamePrefix));
  }

  @Override
  public void execute(Runnable action) {
    Task task = action instanceof Task own ? own : sharedTask(action);
    List<Task> ended = List.of();
    synchronized (this) {
      if (queue.size() >= purgeSize) {
        ended = queue.removeIf(queued -> queued.scope != null && queued.scope.isClosed());
        purgeSize = MIN_PURGE_SIZE + queue.size() + queue.size() / 4;
      }
      if (workers < maxThreads || pool.isShutdown()) { // a stopped pool rejects the task
        pool.execute(this::runTasks);
        workers++;
      }
      queue.add(task.flow, task, task.bytes);
    }
    ended.forEach(Task::run);
  }

  private synchronized Task sharedTask(Runnable action) {
    Flow flow = Flow.shared(Priority.NORMAL);
    if (pool.isShutdown()
        || queue.costOf(flow.client()) / TASK_OVERHEAD_BYTES >= MAX_SHARED_TASKS) {
      throw new RejectedExecutionException("the queue is full, or the pool has stopped");
    }
    return new Task(flow, TASK_OVERHEAD_BYTES, null, action);
  }

  private void runTasks() {
    for (Task task = takeNext(null, 0); task != null; ) {
      long startNanos = System.nanoTime();
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
      }
      task = takeNext(task, System.nanoTime() - startNanos);
    }
  }

  /** Returns the next task of a worker, or null if the worker must end. */
  private synchronized @Nullable Task takeNext(@Nullable Task finished, long elapsedNanos) {
    if (finished != null) {
      running.remove(finished.flow.client());
      queue.charge(finished.flow, elapsedNanos);
    }
    Task next = running.size() < threads ? queue.poll() : queue.pollExcept(running);
    if (next == null || pool.isShutdown()) {
      workers--;
      return null;
    }
    running.add(next.flow.client());
    return next;
  }

  /** Interrupts the running tasks. Queued tasks never run. */
  public void shutdownNow() {
    pool.shutdownNow();
  }

  /**
   * Waits for the tasks that were running at {@link #shutdownNow}, until the timeout or an
   * interrupt.
   */
  public void awaitTermination(long timeout, TimeUnit unit) {
    try {
      pool.awaitTermination(timeout, unit);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
