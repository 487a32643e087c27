package io.tidemark.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/**
 * Detects an exhausted heap or metaspace in the exceptions that are logged, at any level. Netty,
 * gRPC and Ratis catch {@code Throwable}, log it and continue, so an uncaught exception handler
 * alone would miss most. Like {@code -XX:+ExitOnOutOfMemoryError}, it ignores exhausted direct
 * memory, which fails one request or connection.
 *
 * <p>Thread-safe. Allocates nothing, and filters nothing out.
 */
final class OutOfMemoryFilter extends TurboFilter {
  /** How HotSpot's OutOfMemoryError messages begin when the heap or metaspace is exhausted. */
  private static final String[] EXHAUSTION_MESSAGES = {
    "Java heap space", "GC overhead limit exceeded", "Metaspace", "Compressed class space"
  };

  /** Limits the search through an exception's causes, which can form a cycle. */
  private static final int MAX_CAUSE_DEPTH = 32;

  private final Runnable action;

  OutOfMemoryFilter(Runnable action) {
    this.action = action;
  }

  @Override
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      @Nullable Object @Nullable [] arguments,
      @Nullable Throwable thrown) {
    inspect(thrown);
    for (int i = 0; arguments != null && i < arguments.length; i++) {
      if (arguments[i] instanceof Throwable argument) {
        inspect(argument);
      }
    }
    return FilterReply.NEUTRAL;
  }

  private void inspect(@Nullable Throwable thrown) {
    Throwable cause = thrown;
    for (int depth = 0; cause != null && depth < MAX_CAUSE_DEPTH; depth++) {
      String message = cause instanceof OutOfMemoryError ? cause.getMessage() : null;
      for (int i = 0; message != null && i < EXHAUSTION_MESSAGES.length; i++) {
        if (message.startsWith(EXHAUSTION_MESSAGES[i])) {
          action.run();
        }
      }
      cause = cause.getCause();
    }
  }
}
