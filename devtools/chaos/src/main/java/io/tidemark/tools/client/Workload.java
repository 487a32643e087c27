package io.tidemark.tools.client;

import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Clients that each run a task in a loop, on a thread of their own, until they are stopped.
 *
 * @param <R> what the clients record for the checkers
 */
public abstract class Workload<R> implements AutoCloseable {
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

  /** One iteration of a worker's loop. A task with state of its own may loop until stopped. */
  protected interface Task {
    void run(int worker, Random random) throws InterruptedException;
  }

  protected final Queue<R> records = new ConcurrentLinkedQueue<>();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean stopped;
  private volatile @Nullable AssertionError failure;

  protected Workload() {}

  /** Starts threads that each have their own {@link Random}, derived from {@code seed}. */
  protected final void start(String name, int size, long seed, Task task) {
    for (int i = 0; i < size; i++) {
      int worker = i;
      Thread thread =
          new Thread(() -> run(worker, new Random(seed * 131 + worker), task), name + worker);
      thread.setDaemon(true);
      threads.add(thread);
      thread.start();
    }
  }

  private void run(int worker, Random random, Task task) {
    try {
      while (!stopped) {
        task.run(worker, random);
      }
    } catch (InterruptedException e) {
      // Interrupted by close(); exit immediately.
    } catch (RuntimeException | AssertionError e) {
      failure = new AssertionError(Thread.currentThread().getName() + ": " + e, e);
    }
  }

  protected final boolean isStopped() {
    return stopped;
  }

  /** Sleeps for the given duration, returning early if the workload is stopped. */
  protected final void sleep(Duration duration) {
    long deadline = System.nanoTime() + duration.toNanos();
    for (long remainingNanos = duration.toNanos();
        remainingNanos > 0 && !stopped;
        remainingNanos = deadline - System.nanoTime()) {
      LockSupport.parkNanos(Math.min(remainingNanos, 200_000_000L));
    }
  }

  /**
   * Stops the workers after their current iteration and returns their records.
   *
   * @throws AssertionError if a worker failed or does not terminate in time
   */
  public List<R> stop() {
    stopped = true;
    threads.forEach(LockSupport::unpark);
    for (Thread thread : threads) {
      try {
        thread.join(TimeoutScale.scale(STOP_TIMEOUT).toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new AssertionError("interrupted while stopping " + thread.getName(), e);
      }
      if (thread.isAlive()) {
        throw new AssertionError(thread.getName() + " did not terminate");
      }
    }
    if (failure != null) {
      throw failure;
    }
    return List.copyOf(records);
  }

  @Override
  public void close() {
    stopped = true;
    threads.forEach(Thread::interrupt);
  }
}
