package io.tidemark.common.concurrent;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Creates the threads of a member. They are daemon threads, so that they do not keep the JVM of an
 * embedding application alive, and their uncaught exceptions are logged instead of reaching its
 * handler. Thread-safe.
 */
public final class DaemonThreads {
  private DaemonThreads() {}

  /** Returns a thread that has not been started. */
  public static Thread create(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    // A lambda, so that creating a thread does not initialize SLF4J.
    thread.setUncaughtExceptionHandler(
        (failed, cause) -> UncaughtExceptionLogger.INSTANCE.uncaughtException(failed, cause));
    return thread;
  }

  /** Returns a factory whose threads all have the same name. */
  public static ThreadFactory factory(String name) {
    return task -> create(name, task);
  }

  /**
   * Returns a pool for blocking tasks, with one thread for each running task. Idle threads exit
   * after 5 s, so that a pool shared by the JVM leaves none behind a closed member.
   */
  public static ExecutorService cachedPool(String name) {
    return new ThreadPoolExecutor(
        0, Integer.MAX_VALUE, 5, TimeUnit.SECONDS, new SynchronousQueue<>(), factory(name));
  }

  /** Returns a factory whose threads are named {@code prefix} followed by 0, 1, 2 and so on. */
  public static ThreadFactory numberedFactory(String prefix) {
    AtomicInteger next = new AtomicInteger();
    return task -> create(prefix + next.getAndIncrement(), task);
  }
}
