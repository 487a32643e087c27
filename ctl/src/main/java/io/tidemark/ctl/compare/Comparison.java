package io.tidemark.ctl.compare;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.tidemark.ctl.bench.Endpoint;
import io.tidemark.ctl.bench.KeySpace;
import io.tidemark.ctl.bench.Load;
import io.tidemark.ctl.bench.LoadReport;
import io.tidemark.ctl.bench.LoadRun;
import io.tidemark.ctl.bench.Phases;
import io.tidemark.ctl.bench.Target;
import io.tidemark.ctl.bench.Window;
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
final class Comparison {
  /** etcd gets a shorter warm-up, since it has no code to compile. */
  static final Duration ETCD_WARMUP = Duration.ofSeconds(2);

  private final @Nullable LocalCluster etcd;
  private final @Nullable LocalCluster tidemark;
  private final KeySpace keys;
  private final Phases phases;
  private final EtcdBenchmark benchmark;
  private final PrintWriter progress;

  Comparison(
      @Nullable LocalCluster etcd,
      @Nullable LocalCluster tidemark,
      KeySpace keys,
      Phases phases,
      EtcdBenchmark benchmark,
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
    for (LocalCluster cluster : clusters()) {
      cluster.awaitReady();
      cluster.demandPasswords();
    }
  }

  /** Waits for the clusters and fills the key space. */
  void fill() throws InterruptedException {
    for (LocalCluster cluster : clusters()) {
      cluster.awaitReady();
      say("%s is up", cluster.contender().name());
      new LoadRun(Target.of(cluster.endpoints()), keys, phases, Window.ignored()).fill(0);
    }
  }

  /**
   * Runs every line for a while and forgets the results. From the last to the first: the last ones
   * change the leader and replace a member, and those have to get warm, too.
   */
  void warmUp(List<Row> rows, Duration perRow) throws InterruptedException {
    for (int i = rows.size() - 1; i >= 0; i--) {
      Row row = rows.get(i).toWarmUp();
      for (LocalCluster cluster : clusters()) {
        Duration length = cluster == tidemark ? perRow : ETCD_WARMUP;
        say("warm-up %s %s", row.title(), cluster.contender().name());
        warmUp(row, cluster, length);
      }
    }
  }

  private void warmUp(Row row, LocalCluster cluster, Duration length) throws InterruptedException {
    if (row.client() == Client.TIDEMARKCTL) {
      drive(row, cluster, Phases.of(Duration.ZERO, length), Window.ignored());
      return;
    }
    // Several runs, each sized by the rate of the one before. No run is longer than a measured
    // one, so a wrong estimate costs little.
    long end = System.nanoTime() + length.toNanos();
    for (long left = length.toNanos(); left > 0; left = end - System.nanoTime()) {
      long nanos =
          Math.min(Math.max(left, phases.measured().toNanos() / 3), phases.measured().toNanos());
      drive(row, cluster, Phases.of(Duration.ZERO, Duration.ofNanos(nanos)), Window.ignored());
    }
  }

  /** One run of puts against each cluster, before Tidemark has had any warm-up. */
  RowResult cold() throws InterruptedException {
    if (etcd != null) {
      // Our client is a JVM too, and its compilation must not be charged to the first cluster.
      warmUp(Row.cold(), etcd, phases.measured());
    }
    return run(Row.cold(), 1, Phases.of(Duration.ZERO, phases.measured()));
  }

  /** Kills each cluster's leader so many times, in turn. */
  List<LeaderKills> killLeaders(int times) throws InterruptedException {
    return LeaderKills.measure(clusters(), times, keys);
  }

  RowResult run(Row row, int pairs) throws InterruptedException {
    return run(row, pairs, phases);
  }

  private RowResult run(Row row, int pairs, Phases length) throws InterruptedException {
    List<Outcome> ofEtcd = new ArrayList<>();
    List<Outcome> ofTidemark = new ArrayList<>();
    for (int pair = 0; pair < pairs; pair++) {
      for (LocalCluster cluster : clusters()) {
        Outcome outcome = measure(row, cluster, length);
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
    return new RowResult(row, row.describe(keys), ofEtcd, ofTidemark);
  }

  private Outcome measure(Row row, LocalCluster cluster, Phases length)
      throws InterruptedException {
    LocalCluster other = cluster == etcd ? tidemark : etcd;
    if (other != null) {
      other.awaitIdle();
    }
    cluster.awaitReady();
    int leader = cluster.leader();
    UsageInWindow usage = new UsageInWindow(cluster, other);
    LoadReport report = drive(row, cluster, length, usage);
    cluster.awaitReady();
    return usage.outcome(report, cluster.leader() != leader);
  }

  @CanIgnoreReturnValue
  private LoadReport drive(Row row, LocalCluster cluster, Phases length, Window window)
      throws InterruptedException {
    cluster.awaitReady();
    int leader = cluster.leader();
    List<Endpoint> endpoints = row.through().choose(cluster.endpoints(), leader);
    Load load = row.on(cluster, leader);
    return switch (row.client()) {
      case BENCHMARK -> benchmark.run(load, endpoints, row.keys(keys), length.measured(), window);
      case TIDEMARKCTL ->
          new LoadRun(Target.of(endpoints), row.keys(keys), length, window).run(load);
    };
  }

  private List<LocalCluster> clusters() {
    List<LocalCluster> clusters = new ArrayList<>();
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
  private static final class UsageInWindow implements Window {
    private final LocalCluster measured;
    private final @Nullable LocalCluster waiting;
    private ProcUsage before = new ProcUsage(0, 0);
    private ProcUsage after = before;
    private double waitingBefore;
    private double waitingAfter;
    private double machineBefore;
    private double machineAfter;

    UsageInWindow(LocalCluster measured, @Nullable LocalCluster waiting) {
      this.measured = measured;
      this.waiting = waiting;
    }

    @Override
    public void opened() {
      before = measured.usage();
      machineBefore = ProcUsage.machineCpuSeconds();
      waitingBefore = waiting == null ? 0 : waiting.usage().cpuSeconds();
    }

    @Override
    public void closed() {
      after = measured.usage();
      machineAfter = ProcUsage.machineCpuSeconds();
      waitingAfter = waiting == null ? 0 : waiting.usage().cpuSeconds();
    }

    Outcome outcome(LoadReport report, boolean leaderChanged) {
      double servers = after.cpuSeconds() - before.cpuSeconds();
      double others = waitingAfter - waitingBefore;
      double ours = servers + others + report.clientCpuSeconds();
      return new Outcome(
          report,
          servers,
          after.rssBytes(),
          others,
          Math.max(0, machineAfter - machineBefore - ours),
          leaderChanged);
    }
  }
}
