package io.tidemark.watch.model;

import com.google.errorprone.annotations.FormatMethod;

/**
 * Invariant checks that stay enabled in production. A violation is always a server bug, never a
 * client error.
 */
public final class WatchInvariants {
  private WatchInvariants() {}

  @FormatMethod
  public static void check(boolean condition, String message, Object... arguments) {
    if (!condition) {
      throw new IllegalStateException(String.format(message, arguments));
    }
  }

  /** Checks that {@code value >= bound} without allocating, for per-event code paths. */
  public static void checkAtLeast(long value, long bound, String rule) {
    if (value < bound) {
      throw new IllegalStateException(rule + ": " + value + " < " + bound);
    }
  }
}
