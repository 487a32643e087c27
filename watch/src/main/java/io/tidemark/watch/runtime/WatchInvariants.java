package io.tidemark.watch.runtime;

import com.google.errorprone.annotations.FormatMethod;

/** Checks that stay on in production: a broken one is a bug, never a client's mistake. */
public final class WatchInvariants {
  private WatchInvariants() {}

  @FormatMethod
  public static void check(boolean condition, String message, Object... arguments) {
    if (!condition) {
      throw new IllegalStateException(String.format(message, arguments));
    }
  }

  /** The allocation-free form for paths that run once per event. */
  public static void checkAtLeast(long value, long bound, String rule) {
    if (value < bound) {
      throw new IllegalStateException(rule + ": " + value + " < " + bound);
    }
  }
}
