package io.tidemark.ctl.bench.runner;

import io.tidemark.ctl.bench.client.BenchTarget;
import io.tidemark.ctl.bench.report.BenchPhases;
import io.tidemark.ctl.bench.report.MeasurementListener;
import io.tidemark.ctl.bench.workload.BenchKeySpace;

/**
 * What every load runs with.
 *
 * @param window told when the load is measured
 */
record BenchConfig(
    BenchTarget target, BenchKeySpace keys, BenchPhases phases, MeasurementListener window) {
  BenchConfig among(BenchKeySpace others) {
    return new BenchConfig(target, others, phases, window);
  }

  BenchConfig telling(MeasurementListener other) {
    return new BenchConfig(target, keys, phases, other);
  }
}
