package io.tidemark.tools.bench.runner;

import io.tidemark.tools.bench.client.BenchTarget;
import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.report.MeasurementListener;

/**
 * The configuration common to all workloads.
 *
 * @param listener notified when the measurement window starts and ends
 */
record BenchConfig(
    BenchTarget benchTarget,
    BenchKeySpace keys,
    BenchPhases benchPhases,
    MeasurementListener listener) {
  BenchConfig withListener(MeasurementListener newListener) {
    return new BenchConfig(benchTarget, keys, benchPhases, newListener);
  }
}
