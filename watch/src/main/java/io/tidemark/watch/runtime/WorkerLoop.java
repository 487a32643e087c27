package io.tidemark.watch.runtime;

import io.tidemark.common.concurrent.DaemonThreads;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link Worker} in a loop on its own named thread; all threads of this module are created
 * here. An exception from the worker indicates a bug or a storage failure, so it stops the loop and
 * is passed to the fatal error handler.
 */
public final class WorkerLoop implements AutoCloseable {
  /** The work that a loop runs. */
  public interface Worker {
    /** Runs one bounded iteration and returns the amount of work done, or 0 if there was none. */
    int doWork();

    /** Returns how many nanoseconds the loop may park if it is not signaled. */
    long idleNanos();
  }

  private static final long CLOSE_TIMEOUT_MILLIS = 5_000;

  private final String name;
  private final Worker worker;
  private final Consumer<Throwable> onFatalError;
  private volatile @Nullable Thread thread;
  private volatile boolean signaled;
  private volatile boolean running = true;

  public WorkerLoop(String name, Worker worker, Consumer<Throwable> onFatalError) {
    this.name = name;
    this.worker = worker;
    this.onFatalError = onFatalError;
  }

  public void start() {
    Thread started = DaemonThreads.create(name, this::run);
    thread = started;
    started.start();
  }

  /** Wakes the loop. Thread-safe; costs only a volatile read while a signal is already pending. */
  public void signal() {
    if (!signaled) {
      signaled = true;
      LockSupport.unpark(thread);
    }
  }

  private void run() {
    try {
      while (running) {
        signaled = false;
        // A signal after this point is either seen below or makes parkNanos return immediately.
        if (worker.doWork() == 0 && !signaled && running) {
          LockSupport.parkNanos(this, worker.idleNanos());
        }
      }
    } catch (RuntimeException | Error error) {
      onFatalError.accept(error);
    }
  }

  /**
   * Stops the loop after the current iteration and waits up to 5 seconds for the thread to exit.
   */
  @Override
  public void close() {
    running = false;
    Thread started = thread;
    if (started == null || started == Thread.currentThread()) {
      return;
    }
    LockSupport.unpark(started);
    try {
      started.join(CLOSE_TIMEOUT_MILLIS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
