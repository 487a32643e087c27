package io.tidemark.member.concurrent;

import io.tidemark.common.concurrent.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The executors of one member, each with a single thread.
 *
 * <p>{@code completion} completes callers' futures in order; its queue holds at most one task per
 * waiting caller or awaited entry. {@code timer} runs timed tasks and handles leadership events;
 * its tasks must not block. {@code proposer} sends the entries that had to wait. {@code lease} runs
 * the {@code Lessor}; its queue holds one task per request and per applied entry that changes
 * leases. {@code background} runs long tasks one at a time. {@code hash} hashes the store in
 * slices, and counts the usage of quotas; its queue holds one task for each. {@code prober} probes
 * the peers, and may fsync the timeline that they agree on.
 *
 * <p>An {@link Error} thrown by a task is passed to the error handler, because it would otherwise
 * go unnoticed and silently cancel a periodic task. Any other exception is logged as an error.
 */
public final class MemberExecutors implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MemberExecutors.class);

  /** Far more tasks than the proposer's byte limit admits; reached only if callbacks are stuck. */
  private static final int QUEUE_CAPACITY = 1 << 16;

  private static final RejectedExecutionHandler BACKPRESSURE_POLICY = MemberExecutors::onRejected;

  public final ExecutorService completion;
  public final ScheduledThreadPoolExecutor timer;
  public final ExecutorService background;
  public final ScheduledThreadPoolExecutor proposer;
  public final ScheduledThreadPoolExecutor lease;
  public final ScheduledThreadPoolExecutor hash;
  public final ScheduledThreadPoolExecutor prober;

  private final Consumer<Error> errorHandler;

  /**
   * Creates the executors. Threads start on first use.
   *
   * @param errorHandler receives any {@link Error}, on the thread that threw it
   */
  public MemberExecutors(String member, Consumer<Error> errorHandler) {
    this.errorHandler = errorHandler;
    this.completion = newSingleThreadExecutor(threadFactory(member, "complete"));
    this.timer = newScheduledExecutor(threadFactory(member, "timer"));
    this.timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    this.proposer = newScheduledExecutor(threadFactory(member, "propose"));
    this.proposer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    this.proposer.setRemoveOnCancelPolicy(true);
    this.lease = newScheduledExecutor(threadFactory(member, "lease"));
    this.lease.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    this.hash = newScheduledExecutor(threadFactory(member, "hash"));
    this.prober = newScheduledExecutor(threadFactory(member, "prober"));
    this.background = newSingleThreadExecutor(threadFactory(member, "background"));
  }

  /**
   * Runs a task on the timer thread with a fixed delay until close. An exception is logged and does
   * not cancel later runs.
   */
  public void schedulePeriodic(long millis, Runnable task) {
    schedulePeriodic(timer, millis, task);
  }

  /** Like {@link #schedulePeriodic(long, Runnable)}, on another thread. */
  public static void schedulePeriodic(ScheduledExecutorService thread, long millis, Runnable task) {
    var unused =
        thread.scheduleWithFixedDelay(
            () -> runLoggingFailure(task), millis, millis, TimeUnit.MILLISECONDS);
  }

  private static void runLoggingFailure(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      logFailure(e);
    }
  }

  private static void logFailure(Throwable cause) {
    LOG.error("background task failed", cause);
  }

  /** Runs a task on the timer thread after 200 ms, unless the member has stopped by then. */
  public void retryLater(Runnable task) {
    schedule(Duration.ofMillis(200), task);
  }

  /** Runs a task on the timer thread after a delay, unless the member has stopped by then. */
  public void schedule(Duration delay, Runnable task) {
    var unused = timer.schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Shuts down the executors. Queued timer and lease tasks are dropped; the others still run. Waits
   * up to 5 s for background tasks.
   */
  @Override
  public void close() {
    timer.shutdownNow();
    proposer.shutdown();
    lease.shutdownNow();
    prober.shutdownNow();
    hash.shutdown(); // the queued task must still run to close its view
    background.shutdown();
    try {
      if (!background.awaitTermination(5, TimeUnit.SECONDS)) {
        background.shutdownNow();
      }
    } catch (InterruptedException e) {
      background.shutdownNow();
      Thread.currentThread().interrupt();
    }
    completion.shutdown();
  }

  private ScheduledThreadPoolExecutor newScheduledExecutor(ThreadFactory factory) {
    return new ScheduledThreadPoolExecutor(1, factory, new ThreadPoolExecutor.DiscardPolicy()) {
      @Override
      protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
        reportFailure(task, thrown);
      }
    };
  }

  private ExecutorService newSingleThreadExecutor(ThreadFactory factory) {
    ThreadPoolExecutor executor =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(QUEUE_CAPACITY),
            factory,
            BACKPRESSURE_POLICY) {
          @Override
          protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
            reportFailure(task, thrown);
          }
        };
    return Executors.unconfigurableExecutorService(executor);
  }

  /**
   * Reports the failure of a task. A scheduled task stores its exception in its future instead of
   * throwing it.
   */
  private void reportFailure(Runnable task, @Nullable Throwable thrown) {
    Throwable cause = thrown;
    if (task instanceof Future<?> future && future.isDone() && !future.isCancelled()) {
      try {
        future.get();
      } catch (ExecutionException e) {
        cause = e.getCause();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    if (cause instanceof Error error) {
      errorHandler.accept(error);
    } else if (cause != null) {
      logFailure(cause);
    }
  }

  /**
   * Applies backpressure when the queue is full: the submitting thread runs the oldest queued task
   * and then retries. After shutdown the task is dropped, since it can only be a late response for
   * a caller that has already been failed.
   */
  private static void onRejected(Runnable task, ThreadPoolExecutor executor) {
    while (!executor.isShutdown() && !executor.getQueue().offer(task)) {
      Runnable oldest = executor.getQueue().poll();
      if (oldest != null) {
        oldest.run();
      }
    }
  }

  private static ThreadFactory threadFactory(String member, String role) {
    return task -> {
      Thread thread = DaemonThreads.create("tidemark-" + member + "-" + role, task);
      thread.setUncaughtExceptionHandler((failed, cause) -> {}); // reported by afterExecute
      return thread;
    };
  }
}
