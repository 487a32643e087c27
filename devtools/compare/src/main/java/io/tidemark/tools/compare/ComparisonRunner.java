package io.tidemark.tools.compare;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.client.BenchTarget;
import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.MeasurementListener;
import io.tidemark.tools.bench.runner.BenchKeySpace;
import io.tidemark.tools.bench.runner.BenchRunner;
import io.tidemark.tools.bench.runner.BenchWorkload;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Runs benchmark cases against one cluster at a time: either a freshly started one, or one of the
 * long-running clusters while the other is idle. Methods block. Confined to the main thread.
 */
final class ComparisonRunner implements AutoCloseable {
  /** etcd gets a shorter warm-up, because it needs no JIT compilation. */
  static final Duration ETCD_WARMUP = Duration.ofSeconds(2);

  /** The time for members to finish the background work that follows their start or a load. */
  private static final Duration SETTLE_TIME = Duration.ofSeconds(5);

  private static final Duration IDLE_WINDOW = Duration.ofSeconds(10);

  private final List<SystemUnderTest> systems;
  private final Path directory;
  private final BenchClusterConfig config;
  private final BenchKeySpace keys;
  private final BenchPhases benchPhases;
  private final EtcdBenchmarkRunner benchmark;
  private final PrintWriter progress;

  /** The long-running clusters, in the order of {@link #systems}. */
  private final List<BenchCluster> clusters = new ArrayList<>();

  ComparisonRunner(
      List<SystemUnderTest> systems,
      Path directory,
      BenchClusterConfig config,
      BenchKeySpace keys,
      BenchPhases benchPhases,
      EtcdBenchmarkRunner benchmark,
      PrintWriter progress) {
    this.systems = List.copyOf(systems);
    this.directory = directory;
    this.config = config;
    this.keys = keys;
    this.benchPhases = benchPhases;
    this.benchmark = benchmark;
    this.progress = progress;
  }

  /** Starts the long-running clusters and fills their key space. */
  void startClusters() throws IOException, InterruptedException {
    for (SystemUnderTest system : systems) {
      BenchCluster cluster = BenchCluster.start(system, directory, config);
      clusters.add(cluster);
      logProgress("%s is up", system.name());
      new BenchRunner(
              BenchTarget.of(cluster.endpoints()), keys, benchPhases, MeasurementListener.noop())
          .fill();
    }
  }

  /**
   * Runs every case and discards the results. Cases run in reverse order, because the last ones
   * move the leader and replace a member, and the new leader and member also need a warm-up.
   */
  void warmUp(List<BenchCase> cases, Duration perCase) throws InterruptedException {
    for (int i = cases.size() - 1; i >= 0; i--) {
      BenchCase benchCase = cases.get(i).forWarmup();
      for (BenchCluster cluster : clusters) {
        Duration duration = cluster.system().isEtcd() ? ETCD_WARMUP : perCase;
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

  /** Measures a case on the long-running clusters. */
  BenchCaseResult run(BenchCase benchCase, int pairs, BenchPhases phases)
      throws IOException, InterruptedException {
    return runPairs(
        benchCase,
        benchCase.describe(keys),
        pairs,
        system -> measure(benchCase, clusters.get(systems.indexOf(system)), phases));
  }

  /**
   * Compacts the long-running clusters, so that the next row does not pay for earlier rows'
   * history.
   */
  void compact() {
    clusters.forEach(BenchCluster::compact);
  }

  /** Stops the long-running clusters and deletes their data. */
  void stopClusters() {
    clusters.forEach(BenchCluster::deleteData);
    clusters.clear();
  }

  /**
   * Runs a case on a cluster that is then discarded, so that the JIT compilation of the client is
   * not charged to the first measured cluster.
   */
  void warmUpClient(BenchCase benchCase, Duration duration)
      throws IOException, InterruptedException {
    try (BenchCluster cluster = BenchCluster.start(systems.get(0), directory, config)) {
      // New connections and another rate invalidate compiled code, so both occur in the warm-up.
      for (BenchCase each : List.of(benchCase.forWarmup(), benchCase.forWarmup(), benchCase)) {
        warmUp(each, cluster, duration.dividedBy(3));
      }
      cluster.deleteData();
    }
  }

  /** Measures a case with a freshly started cluster for every run. */
  BenchCaseResult runFresh(BenchCase benchCase, int pairs, BenchPhases phases)
      throws IOException, InterruptedException {
    String window =
        ", **seconds %d to %d of a new cluster**"
            .formatted(
                phases.warmup().toSeconds(), phases.warmup().plus(phases.measured()).toSeconds());
    return runPairs(
        benchCase,
        benchCase.describe(keys) + window,
        pairs,
        system -> measureFresh(benchCase, system, phases));
  }

  private BenchRunResult measureFresh(
      BenchCase benchCase, SystemUnderTest system, BenchPhases phases)
      throws IOException, InterruptedException {
    try (BenchCluster cluster = BenchCluster.start(system, directory, config)) {
      if (benchCase.isSteady()) {
        LockSupport.parkNanos(SETTLE_TIME.toNanos());
      }
      cluster.awaitIdle();
      long idleRssBytes = cluster.memberRssBytes();
      long diskBytesBefore = cluster.memberDiskWriteBytes();
      long revisionBefore = cluster.revision();
      BenchRunResult result = measure(benchCase, cluster, phases);
      // Each revision of these workloads writes one value.
      double valueBytes =
          (double) (cluster.revision() - revisionBefore) * benchCase.keys(keys).valueBytes();
      long diskBytes = cluster.memberDiskWriteBytes() - diskBytesBefore;
      double idleMillicores = benchCase.measuresIdleCpu() ? idleMillicores(cluster) : Double.NaN;
      cluster.deleteData();
      return result.withFootprint(
          new BenchRunResult.Footprint(
              cluster.readyCpuSeconds(),
              idleRssBytes,
              diskBytes / Math.max(1, valueBytes),
              millicores(result.serverCpuSeconds(), result.report().seconds()),
              idleMillicores));
    }
  }

  private double idleMillicores(BenchCluster cluster) {
    LockSupport.parkNanos(SETTLE_TIME.toNanos());
    long startNanos = System.nanoTime();
    double before = cluster.usage().cpuSeconds();
    LockSupport.parkNanos(IDLE_WINDOW.toNanos());
    return millicores(
        cluster.usage().cpuSeconds() - before, (System.nanoTime() - startNanos) / 1e9);
  }

  /** Returns the mean CPU usage of one member, in thousandths of a core. */
  private double millicores(double clusterCpuSeconds, double seconds) {
    return 1000 * clusterCpuSeconds / seconds / config.members();
  }

  private interface Run {
    BenchRunResult measure(SystemUnderTest system) throws IOException, InterruptedException;
  }

  private BenchCaseResult runPairs(BenchCase benchCase, String description, int pairs, Run run)
      throws IOException, InterruptedException {
    List<BenchRunResult> etcdRuns = new ArrayList<>();
    List<BenchRunResult> tidemarkRuns = new ArrayList<>();
    for (int pair = 0; pair < pairs; pair++) {
      for (SystemUnderTest system : systems) {
        BenchRunResult result = run.measure(system);
        (system.isEtcd() ? etcdRuns : tidemarkRuns).add(result);
        logProgress(
            "%s %s %d/%d: %.0f op/s, p50 %.2f ms, p99 %.2f ms, %d errors, other processes"
                + " %.1f cores%s",
            benchCase.title(),
            system.name(),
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
    return new BenchCaseResult(benchCase, description, etcdRuns, tidemarkRuns);
  }

  private BenchRunResult measure(BenchCase benchCase, BenchCluster cluster, BenchPhases runPhases)
      throws InterruptedException {
    BenchCluster other = clusters.stream().filter(each -> each != cluster).findAny().orElse(null);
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

  @Override
  public void close() {
    clusters.forEach(BenchCluster::close);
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
          after.rssBytes() / measured.endpoints().size(),
          idleClusterCpu,
          Math.max(0, machineCpuAfter - machineCpuBefore - accountedCpu),
          leaderChanged,
          null);
    }
  }
}
