package io.tidemark.raftcore;

import io.tidemark.raftcore.lease.LeaseExecutor;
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
 * A member's own threads, one per role.
 *
 * <p>{@code completion} completes callers, in order: its queue holds at most one task per caller or
 * applied entry that somebody waits for. {@code timer} ticks and reacts to leader events; nothing
 * on it blocks. {@code lease} owns the {@link io.tidemark.raftcore.lease.Lessor}: its queue holds
 * at most one task per applied entry that grants, and three more. {@code background} does what may
 * take long, one thing at a time. {@code hash} hashes the store in slices: its queue holds one
 * task.
 *
 * <p>An {@link Error} that a task ends with is told to the member: nobody else would hear of it,
 * and a periodic task would stop running. Any other exception is logged as an error.
 */
final class MemberExecutors implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MemberExecutors.class);

  /** Far above what the proposer's byte bound lets wait; reached only if callers are stuck. */
  private static final int QUEUE_CAPACITY = 1 << 16;

  private static final RejectedExecutionHandler BACKPRESSURE_POLICY = MemberExecutors::onRejected;

  final ExecutorService completion;
  final ScheduledThreadPoolExecutor timer;
  final ExecutorService background;
  final ScheduledThreadPoolExecutor lease;
  final ScheduledThreadPoolExecutor hash;

  private final Consumer<Error> errorHandler;

  /**
   * Threads that start when they are needed.
   *
   * @param errorHandler hears of errors, on the thread that met them
   */
  MemberExecutors(String member, Consumer<Error> errorHandler) {
    this.errorHandler = errorHandler;
    this.completion = newSingleThreadExecutor(threadFactory(member, "complete"));
    this.timer = newScheduledExecutor(threadFactory(member, "timer"));
    this.timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    this.lease = newScheduledExecutor(threadFactory(member, "lease"));
    this.lease.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    this.hash = newScheduledExecutor(threadFactory(member, "digest"));
    this.background = newSingleThreadExecutor(threadFactory(member, "background"));
  }

  /** Runs a task again and again until close. A throw is a defect: logged, and tried again. */
  void schedulePeriodic(long millis, Runnable task) {
    schedulePeriodic(timer, millis, task);
  }

  /** As above, on the lease thread. */
  void schedulePeriodicLeaseTask(long millis, Runnable task) {
    schedulePeriodic(lease, millis, task);
  }

  /** The lease thread as its owner sees it. A throw is a defect: logged. */
  LeaseExecutor leaseExecutor() {
    return new LeaseExecutor() {
      @Override
      public void execute(Runnable task) {
        lease.execute(task);
      }

      @Override
      public void schedule(Runnable task, long nanos) {
        var unused = lease.schedule(task, nanos, TimeUnit.NANOSECONDS);
      }
    };
  }

  private static void schedulePeriodic(
      ScheduledExecutorService thread, long millis, Runnable task) {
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

  /** Runs a task soon, unless the member has stopped by then. */
  void retryLater(Runnable task) {
    schedule(Duration.ofMillis(200), task);
  }

  /** Runs a task on the timer, unless the member has stopped by then. */
  void schedule(Duration delay, Runnable task) {
    var unused = timer.schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Ends the threads once they have done what is queued; waits a little for the background. */
  @Override
  public void close() {
    timer.shutdownNow();
    lease.shutdownNow();
    hash.shutdown(); // what waits there lets go of its view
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

  /** A scheduled task keeps what it threw to itself. */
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
   * A full queue pushes back: the submitter runs the oldest task in its place and tries again.
   * After close only late answers come in, whose callers were told already: dropped.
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
      Thread thread = new Thread(task, "tidemark-" + member + "-" + role);
      thread.setDaemon(true);
      thread.setUncaughtExceptionHandler((failed, cause) -> {}); // reported by afterExecute
      return thread;
    };
  }
}
