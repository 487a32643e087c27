package io.tidemark.tools.bench.runner;

import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.LatencyRecorder;
import io.tidemark.tools.bench.report.LatencySummary;
import io.tidemark.tools.bench.report.Measurement;
import io.tidemark.tools.bench.report.MeasurementListener;
import io.tidemark.tools.bench.report.ReportJson;
import java.time.Duration;
import java.util.List;

/**
 * Sends puts at a fixed rate during another workload, and compares their latency with a baseline
 * measured before that workload. Confined to the benchmark thread.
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
   * Starts the puts and blocks while measuring their baseline latency. The listener in {@code
   * config} is not notified of this baseline measurement.
   */
  static BackgroundPuts start(BenchChannelPool benchChannelPool, BenchConfig config, int rate)
      throws InterruptedException {
    return new BackgroundPuts(benchChannelPool, config, rate);
  }

  /** Creates a measurement of the puts during the main workload, without running it. */
  Measurement newMeasurement(Duration warmup, Duration measured) {
    return new Measurement(
        new BenchPhases(warmup, measured, config.benchPhases().grace()),
        config.listener(),
        List.of(recorder));
  }

  /**
   * Stops the puts and returns the report for {@code measurement}. The latency includes the puts
   * still in flight when the window ended: if a server blocks puts until the main workload is over,
   * these are the slowest.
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
