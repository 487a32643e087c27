package io.tidemark.ctl.bench.runner;

import io.tidemark.ctl.bench.client.BenchTarget;
import io.tidemark.ctl.bench.report.BenchPhases;
import io.tidemark.ctl.bench.report.MeasurementListener;
import io.tidemark.ctl.bench.workload.BenchKeySpace;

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
  BenchConfig withKeys(BenchKeySpace newKeys) {
    return new BenchConfig(benchTarget, newKeys, benchPhases, listener);
  }

  BenchConfig withListener(MeasurementListener newListener) {
    return new BenchConfig(benchTarget, keys, benchPhases, newListener);
  }
}
