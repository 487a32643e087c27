package io.tidemark.watch.runtime;

import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one agent on its own named thread; the only place of this module that makes threads. An
 * exception of the agent is a bug or a fault of the store: it ends the loop and is reported.
 */
public final class WorkerLoop implements AutoCloseable {
  /** Something with work to do. */
  public interface Worker {
    /** One bounded turn; says how much was done. */
    int doWork();

    /** How long the agent can wait when nobody signals it. */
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
    Thread started = new Thread(this::run, name);
    started.setDaemon(true);
    thread = started;
    started.start();
  }

  /** There may be work. Thread: any; costs a volatile read while a signal is pending. */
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
        // A signal from here on either is seen below or makes the park return at once.
        if (worker.doWork() == 0 && !signaled && running) {
          LockSupport.parkNanos(this, worker.idleNanos());
        }
      }
    } catch (RuntimeException | Error error) {
      onFatalError.accept(error);
    }
  }

  /** Stops after the running turn. */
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
