package io.tidemark.tools.bench.report;

import java.time.Duration;

/**
 * The durations of the phases of a benchmark run.
 *
 * @param warmup the unmeasured time before the measurement window
 * @param measured the length of the measurement window
 * @param grace how long to wait afterwards for RPCs and events still in flight
 */
public record BenchPhases(Duration warmup, Duration measured, Duration grace) {
  public BenchPhases {
    if (warmup.isNegative() || grace.isNegative() || measured.isNegative() || measured.isZero()) {
      throw new IllegalArgumentException(
          "the duration must be positive, and the warm-up and grace period must not be negative");
    }
  }

  public static BenchPhases of(Duration warmup, Duration measured) {
    return new BenchPhases(warmup, measured, Duration.ofSeconds(10));
  }
}
