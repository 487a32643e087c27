package io.tidemark.ctl.compare;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.tidemark.ctl.bench.client.BenchEndpoint;
import io.tidemark.ctl.bench.client.BenchTarget;
import io.tidemark.ctl.bench.report.BenchPhases;
import io.tidemark.ctl.bench.report.BenchReport;
import io.tidemark.ctl.bench.report.MeasurementListener;
import io.tidemark.ctl.bench.runner.BenchRunner;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import io.tidemark.ctl.bench.workload.BenchWorkload;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Runs lines against clusters that are already up. The contender that waits is idle. Blocking; main
 * thread only.
 */
final class ComparisonRunner {
  /** etcd gets a shorter warm-up, since it has no code to compile. */
  static final Duration ETCD_WARMUP = Duration.ofSeconds(2);

  private final @Nullable BenchCluster etcd;
  private final @Nullable BenchCluster tidemark;
  private final BenchKeySpace keys;
  private final BenchPhases phases;
  private final EtcdBenchmarkRunner benchmark;
  private final PrintWriter progress;

  ComparisonRunner(
      @Nullable BenchCluster etcd,
      @Nullable BenchCluster tidemark,
      BenchKeySpace keys,
      BenchPhases phases,
      EtcdBenchmarkRunner benchmark,
      PrintWriter progress) {
    this.etcd = etcd;
    this.tidemark = tidemark;
    this.keys = keys;
    this.phases = phases;
    this.benchmark = benchmark;
    this.progress = progress;
  }

  /** Waits for the clusters and asks their clients to sign in from now on. */
  void demandPasswords() throws InterruptedException {
    for (BenchCluster cluster : clusters()) {
      cluster.awaitReady();
      cluster.demandPasswords();
    }
  }

  /** Waits for the clusters and fills the key space. */
  void fill() throws InterruptedException {
    for (BenchCluster cluster : clusters()) {
      cluster.awaitReady();
      say("%s is up", cluster.contender().name());
      new BenchRunner(
              BenchTarget.of(cluster.endpoints()), keys, phases, MeasurementListener.ignored())
          .fill(0);
    }
  }

  /**
   * Runs every line for a while and forgets the results. From the last to the first: the last ones
   * change the leader and replace a member, and those have to get warm, too.
   */
  void warmUp(List<BenchCase> rows, Duration perRow) throws InterruptedException {
    for (int i = rows.size() - 1; i >= 0; i--) {
      BenchCase row = rows.get(i).toWarmUp();
      for (BenchCluster cluster : clusters()) {
        Duration length = cluster == tidemark ? perRow : ETCD_WARMUP;
        say("warm-up %s %s", row.title(), cluster.contender().name());
        warmUp(row, cluster, length);
      }
    }
  }

  private void warmUp(BenchCase row, BenchCluster cluster, Duration length)
      throws InterruptedException {
    if (row.client() == LoadGeneratorKind.TIDEMARKCTL) {
      drive(row, cluster, BenchPhases.of(Duration.ZERO, length), MeasurementListener.ignored());
      return;
    }
    // Several runs, each sized by the rate of the one before. No run is longer than a measured
    // one, so a wrong estimate costs little.
    long end = System.nanoTime() + length.toNanos();
    for (long left = length.toNanos(); left > 0; left = end - System.nanoTime()) {
      long nanos =
          Math.min(Math.max(left, phases.measured().toNanos() / 3), phases.measured().toNanos());
      drive(
          row,
          cluster,
          BenchPhases.of(Duration.ZERO, Duration.ofNanos(nanos)),
          MeasurementListener.ignored());
    }
  }

  /** One run of puts against each cluster, before Tidemark has had any warm-up. */
  BenchCaseResult cold() throws InterruptedException {
    if (etcd != null) {
      // Our client is a JVM too, and its compilation must not be charged to the first cluster.
      warmUp(BenchCase.cold(), etcd, phases.measured());
    }
    return run(BenchCase.cold(), 1, BenchPhases.of(Duration.ZERO, phases.measured()));
  }

  /** Kills each cluster's leader so many times, in turn. */
  List<FailoverTimes> killLeaders(int times) throws InterruptedException {
    return FailoverTimes.measure(clusters(), times, keys);
  }

  BenchCaseResult run(BenchCase row, int pairs) throws InterruptedException {
    return run(row, pairs, phases);
  }

  private BenchCaseResult run(BenchCase row, int pairs, BenchPhases length)
      throws InterruptedException {
    List<BenchRunResult> ofEtcd = new ArrayList<>();
    List<BenchRunResult> ofTidemark = new ArrayList<>();
    for (int pair = 0; pair < pairs; pair++) {
      for (BenchCluster cluster : clusters()) {
        BenchRunResult outcome = measure(row, cluster, length);
        (cluster == etcd ? ofEtcd : ofTidemark).add(outcome);
        say(
            "%s %s %d/%d: %.0f op/s, p50 %.2f ms, p99 %.2f ms, %d errors, others use %.1f cores%s",
            row.title(),
            cluster.contender().name(),
            pair + 1,
            pairs,
            outcome.report().operationsPerSecond(),
            outcome.report().latency().p50(),
            outcome.report().latency().p99(),
            outcome.report().errorCount(),
            outcome.foreignCores(),
            outcome.leaderChanged() ? ", leader changed" : "");
      }
    }
    return new BenchCaseResult(row, row.describe(keys), ofEtcd, ofTidemark);
  }

  private BenchRunResult measure(BenchCase row, BenchCluster cluster, BenchPhases length)
      throws InterruptedException {
    BenchCluster other = cluster == etcd ? tidemark : etcd;
    if (other != null) {
      other.awaitIdle();
    }
    cluster.awaitReady();
    int leader = cluster.leader();
    UsageRecorder usage = new UsageRecorder(cluster, other);
    BenchReport report = drive(row, cluster, length, usage);
    cluster.awaitReady();
    return usage.outcome(report, cluster.leader() != leader);
  }

  @CanIgnoreReturnValue
  private BenchReport drive(
      BenchCase row, BenchCluster cluster, BenchPhases length, MeasurementListener window)
      throws InterruptedException {
    cluster.awaitReady();
    int leader = cluster.leader();
    List<BenchEndpoint> endpoints = row.through().choose(cluster.endpoints(), leader);
    BenchWorkload load = row.on(cluster, leader);
    return switch (row.client()) {
      case BENCHMARK -> benchmark.run(load, endpoints, row.keys(keys), length.measured(), window);
      case TIDEMARKCTL ->
          new BenchRunner(BenchTarget.of(endpoints), row.keys(keys), length, window).run(load);
    };
  }

  private List<BenchCluster> clusters() {
    List<BenchCluster> clusters = new ArrayList<>();
    if (etcd != null) {
      clusters.add(etcd);
    }
    if (tidemark != null) {
      clusters.add(tidemark);
    }
    return clusters;
  }

  private void say(String format, Object... values) {
    progress.printf(Locale.ROOT, format + "%n", values);
    progress.flush();
  }

  /** Reads the members' use of the machine at both ends of the window. */
  private static final class UsageRecorder implements MeasurementListener {
    private final BenchCluster measured;
    private final @Nullable BenchCluster waiting;
    private ProcessUsage before = new ProcessUsage(0, 0);
    private ProcessUsage after = before;
    private double waitingBefore;
    private double waitingAfter;
    private double machineBefore;
    private double machineAfter;

    UsageRecorder(BenchCluster measured, @Nullable BenchCluster waiting) {
      this.measured = measured;
      this.waiting = waiting;
    }

    @Override
    public void opened() {
      before = measured.usage();
      machineBefore = ProcessUsage.machineCpuSeconds();
      waitingBefore = waiting == null ? 0 : waiting.usage().cpuSeconds();
    }

    @Override
    public void closed() {
      after = measured.usage();
      machineAfter = ProcessUsage.machineCpuSeconds();
      waitingAfter = waiting == null ? 0 : waiting.usage().cpuSeconds();
    }

    BenchRunResult outcome(BenchReport report, boolean leaderChanged) {
      double servers = after.cpuSeconds() - before.cpuSeconds();
      double others = waitingAfter - waitingBefore;
      double ours = servers + others + report.clientCpuSeconds();
      return new BenchRunResult(
          report,
          servers,
          after.rssBytes(),
          others,
          Math.max(0, machineAfter - machineBefore - ours),
          leaderChanged);
    }
  }
}
