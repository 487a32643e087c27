package io.tidemark.tools.bench.runner;

import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.Measurement;
import io.tidemark.tools.bench.report.MeasurementListener;
import io.tidemark.tools.bench.report.ReportJson;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Runs {@link BenchWorkload.DuringEvent}. The benchmark thread measures while a separate thread
 * runs the cluster event.
 */
final class ClusterEventWorkloadRunner {

  private static final Duration MAX_DURATION = Duration.ofMinutes(30);

  private final BenchConfig config;
  private final CountDownLatch measurementStarted = new CountDownLatch(1);

  ClusterEventWorkloadRunner(BenchConfig config) {
    this.config = config;
  }

  BenchReport run(BenchWorkload.DuringEvent workload) throws InterruptedException {
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(config.benchTarget())) {
      BackgroundPuts puts =
          BackgroundPuts.start(
              benchChannelPool, config.withListener(startSignalingListener()), workload.rate());
      Measurement measurement = puts.newMeasurement(Duration.ZERO, MAX_DURATION);
      FutureTask<Double> event =
          new FutureTask<>(() -> runTimed(workload.event(), benchChannelPool, measurement));
      new Thread(event, "tidemark-bench-event").start();
      measurement.run();
      BenchReport report = puts.finish(workload.name(), measurement);
      return report.withNote(BenchReport.EVENT_SECONDS, ReportJson.round(event.get(), 3));
    } catch (ExecutionException e) {
      throw new BenchException(workload.name() + ": " + BenchException.describe(e), e);
    }
  }

  /**
   * Wraps the configured listener so that the cluster event begins only when the measurement
   * starts.
   */
  private MeasurementListener startSignalingListener() {
    return new MeasurementListener() {
      @Override
      public void onStart() {
        config.listener().onStart();
        measurementStarted.countDown();
      }

      @Override
      public void onEnd() {
        config.listener().onEnd();
      }
    };
  }

  /**
   * Runs the event and returns its duration in seconds. Ends the measurement when the event has
   * finished and the configured duration has elapsed.
   */
  private double runTimed(
      ClusterEvent event, BenchChannelPool benchChannelPool, Measurement measurement)
      throws InterruptedException {
    measurementStarted.await();
    long startNanos = System.nanoTime();
    long remainingNanos = 0;
    try {
      event.run();
      long elapsedNanos = System.nanoTime() - startNanos;
      remainingNanos = Math.max(0, config.benchPhases().measured().toNanos() - elapsedNanos);
      return elapsedNanos / 1e9;
    } finally {
      benchChannelPool.schedule(measurement::abort, remainingNanos);
    }
  }
}
