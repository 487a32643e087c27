package io.tidemark.tools.process;

import java.time.Duration;

/**
 * Multiplies the harness's timeouts by the system property {@code it.timeout.scale} (default 1),
 * for slow or busy machines. Time bounds that a test asserts are not scaled.
 */
public final class TimeoutScale {
  private static final int FACTOR = Integer.getInteger("it.timeout.scale", 1);

  private TimeoutScale() {}

  /** Returns the scaled timeout. */
  public static Duration scale(Duration timeout) {
    return timeout.multipliedBy(FACTOR);
  }
}
