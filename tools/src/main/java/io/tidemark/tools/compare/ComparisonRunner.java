package io.tidemark.tools.compare;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.client.BenchTarget;
import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.MeasurementListener;
import io.tidemark.tools.bench.runner.BenchRunner;
import io.tidemark.tools.bench.workload.BenchKeySpace;
import io.tidemark.tools.bench.workload.BenchWorkload;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Runs benchmark cases against running clusters, one cluster at a time while the other is idle.
 * Methods block. Confined to the main thread.
 */
final class ComparisonRunner {
  /** etcd gets a shorter warm-up, because it needs no JIT compilation. */
  static final Duration ETCD_WARMUP = Duration.ofSeconds(2);

  private final @Nullable BenchCluster etcd;
  private final @Nullable BenchCluster tidemark;
  private final BenchKeySpace keys;
  private final BenchPhases benchPhases;
  private final EtcdBenchmarkRunner benchmark;
  private final PrintWriter progress;

  ComparisonRunner(
      @Nullable BenchCluster etcd,
      @Nullable BenchCluster tidemark,
      BenchKeySpace keys,
      BenchPhases benchPhases,
      EtcdBenchmarkRunner benchmark,
      PrintWriter progress) {
    this.etcd = etcd;
    this.tidemark = tidemark;
    this.keys = keys;
    this.benchPhases = benchPhases;
    this.benchmark = benchmark;
    this.progress = progress;
  }

  /** Waits for the clusters to be ready and enables authentication. */
  void enableAuth() throws InterruptedException {
    for (BenchCluster cluster : clusters()) {
      cluster.awaitReady();
      cluster.enableAuth();
    }
  }

  /** Waits for the clusters to be ready and fills the key space. */
  void fill() throws InterruptedException {
    for (BenchCluster cluster : clusters()) {
      cluster.awaitReady();
      logProgress("%s is up", cluster.system().name());
      new BenchRunner(
              BenchTarget.of(cluster.endpoints()), keys, benchPhases, MeasurementListener.noop())
          .fill(0);
    }
  }

  /**
   * Runs every case and discards the results. Cases run in reverse order, because the last ones
   * move the leader and replace a member, and the new leader and member also need a warm-up.
   */
  void warmUp(List<BenchCase> cases, Duration perCase) throws InterruptedException {
    for (int i = cases.size() - 1; i >= 0; i--) {
      BenchCase benchCase = cases.get(i).forWarmup();
      for (BenchCluster cluster : clusters()) {
        Duration duration = cluster == tidemark ? perCase : ETCD_WARMUP;
        logProgress("warm-up %s %s", benchCase.title(), cluster.system().name());
        warmUp(benchCase, cluster, duration);
      }
    }
  }

  private void warmUp(BenchCase benchCase, BenchCluster cluster, Duration duration)
      throws InterruptedException {
    if (benchCase.generator() == LoadGeneratorKind.TIDEMARK_BENCH) {
      runWorkload(
          benchCase, cluster, BenchPhases.of(Duration.ZERO, duration), MeasurementListener.noop());
      return;
    }
    // etcd's benchmark tool takes a request count, so split the warm-up into several runs, each
    // sized from the throughput of the previous one. No
    // run is planned longer than a measured run, so a wrong estimate costs little.
    long end = System.nanoTime() + duration.toNanos();
    for (long remainingNanos = duration.toNanos();
        remainingNanos > 0;
        remainingNanos = end - System.nanoTime()) {
      long nanos =
          Math.min(
              Math.max(remainingNanos, benchPhases.measured().toNanos() / 3),
              benchPhases.measured().toNanos());
      runWorkload(
          benchCase,
          cluster,
          BenchPhases.of(Duration.ZERO, Duration.ofNanos(nanos)),
          MeasurementListener.noop());
    }
  }

  /** Measures one run of puts against each cluster, before Tidemark has had any warm-up. */
  BenchCaseResult runCold() throws InterruptedException {
    if (etcd != null) {
      // Warms up the client JVM, so that its JIT compilation is not charged to the first cluster.
      warmUp(BenchCase.cold(), etcd, benchPhases.measured());
    }
    return run(BenchCase.cold(), 1, BenchPhases.of(Duration.ZERO, benchPhases.measured()));
  }

  /** Kills each cluster's leader {@code times} times, alternating between the clusters. */
  List<FailoverTimes> measureFailovers(int times) throws InterruptedException {
    return FailoverTimes.measure(clusters(), times, keys);
  }

  BenchCaseResult run(BenchCase benchCase, int pairs) throws InterruptedException {
    return run(benchCase, pairs, benchPhases);
  }

  private BenchCaseResult run(BenchCase benchCase, int pairs, BenchPhases runPhases)
      throws InterruptedException {
    List<BenchRunResult> etcdRuns = new ArrayList<>();
    List<BenchRunResult> tidemarkRuns = new ArrayList<>();
    for (int pair = 0; pair < pairs; pair++) {
      for (BenchCluster cluster : clusters()) {
        BenchRunResult result = measure(benchCase, cluster, runPhases);
        (cluster == etcd ? etcdRuns : tidemarkRuns).add(result);
        logProgress(
            "%s %s %d/%d: %.0f op/s, p50 %.2f ms, p99 %.2f ms, %d errors, other processes"
                + " %.1f cores%s",
            benchCase.title(),
            cluster.system().name(),
            pair + 1,
            pairs,
            result.report().operationsPerSecond(),
            result.report().latencySummary().p50(),
            result.report().latencySummary().p99(),
            result.report().errorCount(),
            result.otherProcessCores(),
            result.leaderChanged() ? ", leader changed" : "");
      }
    }
    return new BenchCaseResult(benchCase, benchCase.describe(keys), etcdRuns, tidemarkRuns);
  }

  private BenchRunResult measure(BenchCase benchCase, BenchCluster cluster, BenchPhases runPhases)
      throws InterruptedException {
    BenchCluster other = cluster == etcd ? tidemark : etcd;
    if (other != null) {
      other.awaitIdle();
    }
    cluster.awaitReady();
    int leader = cluster.leaderIndex();
    UsageRecorder usage = new UsageRecorder(cluster, other);
    BenchReport report = runWorkload(benchCase, cluster, runPhases, usage);
    cluster.awaitReady();
    return usage.toResult(report, cluster.leaderIndex() != leader);
  }

  @CanIgnoreReturnValue
  private BenchReport runWorkload(
      BenchCase benchCase,
      BenchCluster cluster,
      BenchPhases runPhases,
      MeasurementListener listener)
      throws InterruptedException {
    cluster.awaitReady();
    int leader = cluster.leaderIndex();
    List<BenchEndpoint> endpoints =
        benchCase.routing().selectEndpoints(cluster.endpoints(), leader);
    BenchWorkload workload = benchCase.workloadFor(cluster, leader);
    return switch (benchCase.generator()) {
      case BENCHMARK ->
          benchmark.run(workload, endpoints, benchCase.keys(keys), runPhases.measured(), listener);
      case TIDEMARK_BENCH ->
          new BenchRunner(BenchTarget.of(endpoints), benchCase.keys(keys), runPhases, listener)
              .run(workload);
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

  private void logProgress(String format, Object... values) {
    progress.printf(Locale.ROOT, format + "%n", values);
    progress.flush();
  }

  /** Samples CPU and memory usage at the start and end of the measurement window. */
  private static final class UsageRecorder implements MeasurementListener {
    private final BenchCluster measured;
    private final @Nullable BenchCluster idle;
    private ProcessUsage before = new ProcessUsage(0, 0);
    private ProcessUsage after = before;
    private double idleCpuBefore;
    private double idleCpuAfter;
    private double machineCpuBefore;
    private double machineCpuAfter;

    UsageRecorder(BenchCluster measured, @Nullable BenchCluster idle) {
      this.measured = measured;
      this.idle = idle;
    }

    @Override
    public void onStart() {
      before = measured.usage();
      machineCpuBefore = ProcessUsage.machineCpuSeconds();
      idleCpuBefore = idle == null ? 0 : idle.usage().cpuSeconds();
    }

    @Override
    public void onEnd() {
      after = measured.usage();
      machineCpuAfter = ProcessUsage.machineCpuSeconds();
      idleCpuAfter = idle == null ? 0 : idle.usage().cpuSeconds();
    }

    BenchRunResult toResult(BenchReport report, boolean leaderChanged) {
      double serverCpu = after.cpuSeconds() - before.cpuSeconds();
      double idleClusterCpu = idleCpuAfter - idleCpuBefore;
      double accountedCpu = serverCpu + idleClusterCpu + report.clientCpuSeconds();
      return new BenchRunResult(
          report,
          serverCpu,
          after.rssBytes(),
          idleClusterCpu,
          Math.max(0, machineCpuAfter - machineCpuBefore - accountedCpu),
          leaderChanged);
    }
  }
}
