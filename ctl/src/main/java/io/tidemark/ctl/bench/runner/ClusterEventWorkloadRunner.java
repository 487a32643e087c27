package io.tidemark.ctl.bench.runner;

import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.client.BenchException;
import io.tidemark.ctl.bench.report.BenchReport;
import io.tidemark.ctl.bench.report.Measurement;
import io.tidemark.ctl.bench.report.MeasurementListener;
import io.tidemark.ctl.bench.report.ReportJson;
import io.tidemark.ctl.bench.workload.BenchWorkload;
import io.tidemark.ctl.bench.workload.ClusterEvent;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Carries out {@link BenchWorkload.DuringEvent}. Thread: the one that runs the load, and one for
 * the event.
 */
final class ClusterEventWorkloadRunner {
  static final String EVENT_SECONDS = "event_seconds";

  private static final Duration LONGEST = Duration.ofMinutes(30);

  private final BenchConfig given;
  private final CountDownLatch open = new CountDownLatch(1);

  ClusterEventWorkloadRunner(BenchConfig given) {
    this.given = given;
  }

  BenchReport run(BenchWorkload.DuringEvent load) throws InterruptedException {
    try (BenchChannelPool connections = new BenchChannelPool(given.target())) {
      BackgroundPuts puts =
          BackgroundPuts.begun(connections, given.telling(opening()), load.rate());
      Measurement during = puts.during(Duration.ZERO, LONGEST);
      FutureTask<Double> event =
          new FutureTask<>(() -> secondsOf(load.event(), connections, during));
      new Thread(event, "tidemark-bench-event").start();
      during.run();
      BenchReport report = puts.finish(load.name(), during);
      return report.withNote(EVENT_SECONDS, ReportJson.rounded(event.get(), 3));
    } catch (ExecutionException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      throw new BenchException(load.name() + ": " + cause.getMessage(), e);
    }
  }

  /** The window, which lets the event begin. */
  private MeasurementListener opening() {
    return new MeasurementListener() {
      @Override
      public void opened() {
        given.window().opened();
        open.countDown();
      }

      @Override
      public void closed() {
        given.window().closed();
      }
    };
  }

  /** Ends the measurement when the event is over, but not before its time. */
  private double secondsOf(ClusterEvent event, BenchChannelPool connections, Measurement during)
      throws InterruptedException {
    open.await();
    long begun = System.nanoTime();
    long left = 0;
    try {
      event.happen();
      long took = System.nanoTime() - begun;
      left = Math.max(0, given.phases().measured().toNanos() - took);
      return took / 1e9;
    } finally {
      connections.later(during::abort, left);
    }
  }
}
