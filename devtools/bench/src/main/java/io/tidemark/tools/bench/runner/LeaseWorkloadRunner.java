package io.tidemark.tools.bench.runner;

import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.LatencyRecorder;
import io.tidemark.tools.bench.report.Measurement;
import io.tidemark.tools.bench.workload.BenchKeySpace;
import io.tidemark.tools.bench.workload.BenchWorkload;
import io.tidemark.tools.report.ReportJson;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs the lease keep-alive and lease expiry workloads. Confined to the benchmark thread. */
final class LeaseWorkloadRunner {
  static final String ALIVE_AFTERWARDS = "leases_alive_afterwards";
  static final String EXPIRY_DELAY_SECONDS = "last_expiry_delay_seconds";

  private static final long MAX_EXPIRY_DELAY_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Duration MAX_DRAIN_TIME = Duration.ofMinutes(5);

  private final BenchConfig config;

  LeaseWorkloadRunner(BenchConfig config) {
    this.config = config;
  }

  private BenchKeySpace leaseKeys(int leases) {
    return new BenchKeySpace(
        config.keys().prefix() + "lease/", leases, config.keys().valueBytes(), 1);
  }

  /** Runs the keep-alive workload. One operation is one successful keep-alive. */
  BenchReport runKeepAlive(BenchWorkload.LeaseKeepAlive workload) throws InterruptedException {
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(config.benchTarget())) {
      LatencyRecorder recorder = new LatencyRecorder();
      BenchLeaseSet leases = new BenchLeaseSet(benchChannelPool, leaseKeys(workload.leases()));
      leases.grantAll(workload::ttlSeconds);
      KeepAliveGenerator streams =
          new KeepAliveGenerator(
              benchChannelPool, leases, workload.streams(), workload.interval(), recorder);
      Measurement measurement =
          new Measurement(config.benchPhases(), config.listener(), List.of(recorder));
      // Keep-alives start before the keys are attached, because granting many leases can use up
      // half of the first lease's TTL.
      streams.start();
      leases.attachKeys();
      measurement.run();
      BenchReport report = BenchReport.of(workload.name(), measurement, recorder);
      streams.stop();
      report = report.withNote(ALIVE_AFTERWARDS, leases.countAlive());
      leases.revokeAll();
      return report;
    }
  }

  /**
   * Runs the expiry workload, in which all leases expire within one second. One operation is one
   * expired lease, and the window runs from the first expiry to the last. The latency is that of
   * background puts, compared with their baseline.
   */
  BenchReport runExpire(BenchWorkload.LeaseExpire workload) throws InterruptedException {
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(config.benchTarget())) {
      BenchKeySpace leaseKeys = leaseKeys(workload.leases());
      LatencyRecorder watchRecorder = new LatencyRecorder();
      DeletionWatch deletions = new DeletionWatch(workload.leases(), watchRecorder);
      deletions.open(benchChannelPool, CountingWatch.prefixRequest(leaseKeys).build());
      long expiryNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(workload.ttlSeconds());
      // Leases granted earlier get a longer TTL, so that all expire together. TTLs are whole
      // seconds.
      BenchLeaseSet leases = new BenchLeaseSet(benchChannelPool, leaseKeys);
      leases.grantAll(() -> Math.max(1, Math.round((expiryNanos - System.nanoTime()) / 1e9)));
      leases.attachKeys();
      BackgroundPuts puts = BackgroundPuts.start(benchChannelPool, config, workload.rate());
      if (deletions.hasMatch()) {
        throw new BenchException("leases expired before the measurement started; increase --ttl");
      }
      if (!deletions.awaitFirstMatch(expiryNanos - System.nanoTime() + MAX_EXPIRY_DELAY_NANOS)) {
        throw new BenchException("no lease expired: " + watchRecorder.errors());
      }
      Measurement drain = puts.newMeasurement(Duration.ZERO, MAX_DRAIN_TIME);
      deletions.whenComplete(drain::abort);
      drain.run();
      BenchReport report = puts.finish(workload.name(), drain);
      return report
          .withOperations(deletions.matchCount())
          .withErrors(watchRecorder.errors())
          .withNote(
              EXPIRY_DELAY_SECONDS,
              ReportJson.round((deletions.lastMatchNanos() - expiryNanos) / 1e9, 1));
    }
  }
}
