package io.tidemark.ctl.bench.runner;

import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.report.BenchPhases;
import io.tidemark.ctl.bench.report.BenchReport;
import io.tidemark.ctl.bench.report.LatencyRecorder;
import io.tidemark.ctl.bench.report.LatencySummary;
import io.tidemark.ctl.bench.report.Measurement;
import io.tidemark.ctl.bench.report.MeasurementListener;
import io.tidemark.ctl.bench.report.ReportJson;
import java.time.Duration;
import java.util.List;

/**
 * Puts at a rate while something else goes on, measured before it too, so that the report tells
 * what they feel of it. Thread: the one that runs the load.
 */
final class BackgroundPuts {
  private static final String BASELINE_LATENCY = "put_latency_ms_before";
  private static final int WRITERS = 256;

  private final BenchConfig config;
  private final LatencyRecorder recorder = new LatencyRecorder();
  private final RateLimitedPuts putGenerator;
  private final LatencySummary baselineLatency;

  private BackgroundPuts(BenchChannelPool benchChannelPool, BenchConfig config, int rate)
      throws InterruptedException {
    this.config = config;
    this.putGenerator =
        new RateLimitedPuts(benchChannelPool, config.keys(), WRITERS, rate, recorder);
    putGenerator.start();
    new Measurement(config.benchPhases(), MeasurementListener.noop(), List.of(recorder)).run();
    this.baselineLatency = recorder.latency();
  }

  /**
   * Begins to put and measures how long that takes with nothing beside it. The window is told of
   * what is measured later.
   */
  static BackgroundPuts start(BenchChannelPool benchChannelPool, BenchConfig config, int rate)
      throws InterruptedException {
    return new BackgroundPuts(benchChannelPool, config, rate);
  }

  /** Counts the puts, and failures of what goes on beside them. */
  LatencyRecorder recorder() {
    return recorder;
  }

  /** A measurement beside something else that isn't run yet. */
  Measurement newMeasurement(Duration warmup, Duration measured) {
    return new Measurement(
        new BenchPhases(warmup, measured, config.benchPhases().grace()),
        config.listener(),
        List.of(recorder));
  }

  /**
   * Puts no more, and tells what that measurement gave. The latency includes the puts that it left
   * waiting: those of a server that holds them up until all is over are its slowest.
   */
  BenchReport finish(String name, Measurement measurement) throws InterruptedException {
    BenchReport windowReport = BenchReport.of(name, measurement, recorder);
    long unfinished = putGenerator.stop(config.benchPhases().grace().toNanos());
    LatencySummary latency = recorder.latencyWithUnsampled();
    BenchReport report =
        windowReport
            .withLatency(latency)
            .withNote(BASELINE_LATENCY, baselineLatency.toJson())
            .withNote(
                BenchReport.P99_RATIO, ReportJson.round(latency.p99() / baselineLatency.p99(), 2));
    return unfinished == 0 ? report : report.withNote(BenchRunner.UNFINISHED, unfinished);
  }
}
