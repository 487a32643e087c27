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
  private static final String BEFORE = "put_latency_ms_before";
  private static final int WRITERS = 256;

  private final BenchConfig given;
  private final LatencyRecorder puts = new LatencyRecorder();
  private final RateLimitedPuts paced;
  private final LatencySummary before;

  private BackgroundPuts(BenchChannelPool connections, BenchConfig given, int rate)
      throws InterruptedException {
    this.given = given;
    this.paced = new RateLimitedPuts(connections, given.keys(), WRITERS, rate, puts);
    paced.start();
    new Measurement(given.phases(), MeasurementListener.ignored(), List.of(puts)).run();
    this.before = puts.latency();
  }

  /**
   * Begins to put and measures how long that takes with nothing beside it. The window is told of
   * what is measured later.
   */
  static BackgroundPuts begun(BenchChannelPool connections, BenchConfig given, int rate)
      throws InterruptedException {
    return new BackgroundPuts(connections, given, rate);
  }

  /** Counts the puts, and failures of what goes on beside them. */
  LatencyRecorder tally() {
    return puts;
  }

  /** A measurement beside something else that isn't run yet. */
  Measurement during(Duration warmup, Duration measured) {
    return new Measurement(
        new BenchPhases(warmup, measured, given.phases().grace()), given.window(), List.of(puts));
  }

  /**
   * Puts no more, and tells what that measurement gave. The latency includes the puts that it left
   * waiting: those of a server that holds them up until all is over are its slowest.
   */
  BenchReport finish(String name, Measurement during) throws InterruptedException {
    BenchReport window = BenchReport.of(name, during, puts);
    long unfinished = paced.stop(given.phases().grace().toNanos());
    LatencySummary all = puts.latencyWithUnsampled();
    BenchReport report =
        window
            .withLatency(all)
            .withNote(BEFORE, before.toJson())
            .withNote(BenchReport.P99_RATIO, ReportJson.rounded(all.p99() / before.p99(), 2));
    return unfinished == 0 ? report : report.withNote(BenchRunner.UNFINISHED, unfinished);
  }
}
