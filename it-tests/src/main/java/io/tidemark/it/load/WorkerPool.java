package io.tidemark.it.load;

import io.tidemark.it.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;

/** Threads that do one thing again and again until they are told to stop. */
final class WorkerPool implements AutoCloseable {
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

  /** One turn of one thread. */
  interface Task {
    void run(int worker, Random random) throws InterruptedException;
  }

  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean stopped;
  private volatile String failure = "";

  /** Not started yet; each has its own random numbers, by seed. */
  WorkerPool(String name, int size, long seed, Task task) {
    for (int i = 0; i < size; i++) {
      int worker = i;
      Thread thread =
          new Thread(() -> run(worker, new Random(seed * 131 + worker), task), name + worker);
      thread.setDaemon(true);
      threads.add(thread);
    }
  }

  void start() {
    threads.forEach(Thread::start);
  }

  private void run(int worker, Random random, Task task) {
    try {
      while (!stopped) {
        task.run(worker, random);
      }
    } catch (InterruptedException e) {
      // Told to stop at once.
    } catch (RuntimeException | AssertionError e) {
      failure = Thread.currentThread().getName() + ": " + e;
    }
  }

  boolean isStopped() {
    return stopped;
  }

  /** Waits, but not beyond the end. */
  void sleep(Duration duration) {
    long deadline = System.nanoTime() + duration.toNanos();
    for (long remainingNanos = duration.toNanos();
        remainingNanos > 0 && !stopped;
        remainingNanos = deadline - System.nanoTime()) {
      LockSupport.parkNanos(Math.min(remainingNanos, 200_000_000L));
    }
  }

  /** Tells all to stop after their turn, and waits until they have. */
  void stop() {
    stopped = true;
    for (Thread thread : threads) {
      try {
        thread.join(TimeoutScale.scale(STOP_TIMEOUT).toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
      if (thread.isAlive()) {
        throw new AssertionError(thread.getName() + " does not end");
      }
    }
    if (!failure.isEmpty()) {
      throw new AssertionError(failure);
    }
  }

  @Override
  public void close() {
    stopped = true;
    threads.forEach(Thread::interrupt);
  }
}
