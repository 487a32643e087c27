package io.tidemark.ctl.bench.report;

import java.time.Duration;

/**
 * How long a load runs.
 *
 * @param warmup discarded time before the measured window
 * @param measured length of the measured window
 * @param grace how long to wait afterwards for calls and events still under way
 */
public record BenchPhases(Duration warmup, Duration measured, Duration grace) {
  public BenchPhases {
    if (warmup.isNegative() || grace.isNegative() || measured.isNegative() || measured.isZero()) {
      throw new IllegalArgumentException("the measured window must be longer than nothing");
    }
  }

  public static BenchPhases of(Duration warmup, Duration measured) {
    return new BenchPhases(warmup, measured, Duration.ofSeconds(10));
  }
}
