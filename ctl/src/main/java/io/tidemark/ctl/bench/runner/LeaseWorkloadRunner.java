package io.tidemark.ctl.bench.runner;

import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.client.BenchException;
import io.tidemark.ctl.bench.report.BenchReport;
import io.tidemark.ctl.bench.report.LatencyRecorder;
import io.tidemark.ctl.bench.report.Measurement;
import io.tidemark.ctl.bench.report.ReportJson;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import io.tidemark.ctl.bench.workload.BenchWorkload;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Carries out the loads that need leases. Thread: the one that runs the load. */
final class LeaseWorkloadRunner {
  static final String ALIVE_AFTERWARDS = "leases_alive_afterwards";
  static final String LATE = "last_ended_seconds_late";

  private static final long LATE_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);
  private static final Duration DRAIN_MAX = Duration.ofMinutes(5);

  private final BenchConfig given;

  LeaseWorkloadRunner(BenchConfig given) {
    this.given = given;
  }

  private BenchKeySpace leaseKeys(int leases) {
    return new BenchKeySpace(
        given.keys().prefix() + "lease/", leases, given.keys().valueBytes(), 1);
  }

  /** Renewals; an operation is one that was answered in time. */
  BenchReport keepAlive(BenchWorkload.LeaseKeepAlive load) throws InterruptedException {
    try (BenchChannelPool connections = new BenchChannelPool(given.target())) {
      LatencyRecorder tally = new LatencyRecorder();
      BenchLeaseSet leases = new BenchLeaseSet(connections, leaseKeys(load.leases()));
      leases.grant(load::ttlSeconds);
      KeepAliveGenerator streams =
          new KeepAliveGenerator(connections, leases, load.streams(), load.interval(), tally);
      Measurement measurement = new Measurement(given.phases(), given.window(), List.of(tally));
      // The first of many leases may have half its time behind it by now.
      streams.start();
      leases.attach();
      measurement.run();
      BenchReport report = BenchReport.of(load.name(), measurement, tally);
      streams.stop();
      report = report.withNote(ALIVE_AFTERWARDS, leases.alive());
      leases.revoke();
      return report;
    }
  }

  /**
   * Leases that all end within a second; an operation is one that ended, measured from the first to
   * the last of them. The latency is that of puts meanwhile; before, the same puts are measured
   * without.
   */
  BenchReport expire(BenchWorkload.LeaseExpire load) throws InterruptedException {
    try (BenchChannelPool connections = new BenchChannelPool(given.target())) {
      BenchKeySpace leaseKeys = leaseKeys(load.leases());
      LatencyRecorder watched = new LatencyRecorder();
      DeletionWatch deletions = new DeletionWatch(load.leases(), watched);
      deletions.open(connections, CountingWatch.all(leaseKeys).build());
      long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(load.ttlSeconds());
      // Time to live is told in whole seconds: the earlier granted, the more of them.
      BenchLeaseSet leases = new BenchLeaseSet(connections, leaseKeys);
      leases.grant(() -> Math.max(1, Math.round((end - System.nanoTime()) / 1e9)));
      leases.attach();
      BackgroundPuts puts = BackgroundPuts.begun(connections, given, load.rate());
      if (deletions.hasBegun()) {
        throw new BenchException("leases ended too early; --ttl must be longer");
      }
      if (!deletions.awaitFirst(end - System.nanoTime() + LATE_NANOS_MAX)) {
        throw new BenchException("no lease has ended: " + watched.errors());
      }
      Measurement drain = puts.during(Duration.ZERO, DRAIN_MAX);
      deletions.whenComplete(drain::abort);
      drain.run();
      BenchReport report = puts.finish(load.name(), drain);
      return report
          .withOperations(deletions.seen())
          .withErrors(watched.errors())
          .withNote(LATE, ReportJson.rounded((deletions.lastNanos() - end) / 1e9, 1));
    }
  }
}
