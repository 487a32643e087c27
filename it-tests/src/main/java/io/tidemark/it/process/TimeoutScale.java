package io.tidemark.it.process;

import java.time.Duration;

/**
 * Stretches all time limits of the rig by {@code it.timeout.scale} (1 unless told), for machines
 * that are busy with something else. Limits that a test asserts are not stretched.
 */
public final class TimeoutScale {
  private static final int FACTOR = Integer.getInteger("it.timeout.scale", 1);

  private TimeoutScale() {}

  /** The limit to wait for instead of {@code timeout}. */
  public static Duration scale(Duration timeout) {
    return timeout.multipliedBy(FACTOR);
  }
}
