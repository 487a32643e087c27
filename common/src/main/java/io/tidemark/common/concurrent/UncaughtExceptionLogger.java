package io.tidemark.common.concurrent;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the exception that ends a thread. Thread-safe. */
public final class UncaughtExceptionLogger implements Thread.UncaughtExceptionHandler {
  /** Its first use initializes SLF4J. */
  public static final UncaughtExceptionLogger INSTANCE = new UncaughtExceptionLogger();

  private static final Logger LOG = LoggerFactory.getLogger(UncaughtExceptionLogger.class);
  private static final String MESSAGE = "uncaught exception";

  private UncaughtExceptionLogger() {}

  @Override
  public void uncaughtException(Thread thread, Throwable cause) {
    // Lets a standalone member's OutOfMemoryFilter halt the JVM if the heap is exhausted. The
    // fluent call below allocates, so it might fail before it reaches the filter.
    LOG.trace(MESSAGE, cause);
    LOG.atError().addKeyValue("thread", thread.getName()).setCause(cause).log(MESSAGE);
  }
}
