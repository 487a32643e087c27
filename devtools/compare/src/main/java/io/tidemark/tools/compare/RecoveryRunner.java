package io.tidemark.tools.compare;

import io.tidemark.tools.compare.LightLoad.Window;
import io.tidemark.tools.process.Cgroup;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures a {@link LightLoad} on a new cluster, and under that load the death of the leader, its
 * return and a rolling restart. Blocks.
 */
record RecoveryRunner(Comparison comparison, PrintWriter warnings) {

  private static final Duration WARMUP = Duration.ofSeconds(50);
  private static final Duration STEADY_WINDOW = Duration.ofSeconds(10);

  /** The time after each restart and after the kill, which counts towards the results. */
  private static final Duration PAUSE = Duration.ofSeconds(4);

  private static Measure light(String title, String unit) {
    return Measure.cost("Light load", title, unit);
  }

  private static Measure crash(String title, String unit) {
    return Measure.cost("Crash and restart", title, unit);
  }

  void run() throws IOException, InterruptedException {
    List<Cgroup> cgroups = new ArrayList<>();
    try {
      createCgroups(cgroups);
      for (SystemUnderTest system : comparison.runs()) {
        try (BenchCluster cluster =
            BenchCluster.start(system, comparison.directory(), comparison.config(), cgroups)) {
          cluster.awaitIdle();
          long idleRssBytes = cluster.memberRssBytes();
          try (LightLoad load = new LightLoad(comparison, cluster)) {
            measureSteady(cluster, load);
            add(light("Memory of a member before the load", "MiB"), cluster, idleRssBytes >> 20);
            measureCrash(cluster, load);
            measureRollingRestart(cluster, load);
          }
        }
      }
    } finally {
      cgroups.forEach(Cgroup::close);
    }
  }

  /** Gives the members equal shares of the CPU, as Kubernetes would. */
  private void createCgroups(List<Cgroup> cgroups) {
    try {
      while (cgroups.size() < comparison.config().members()) {
        cgroups.add(Cgroup.withDefaultCpuWeight());
      }
    } catch (IOException e) {
      warnings.println("without cgroups, a starting member slows the others down: " + e);
    }
  }

  private void measureSteady(BenchCluster cluster, LightLoad load) throws IOException {
    LockSupport.parkNanos(WARMUP.toNanos());
    var unused = load.endWindow("warm-up");
    long startNanos = System.nanoTime();
    double cpuSecondsBefore = cluster.usage().cpuSeconds();
    LockSupport.parkNanos(STEADY_WINDOW.toNanos());
    double cores =
        (cluster.usage().cpuSeconds() - cpuSecondsBefore) * 1e9 / (System.nanoTime() - startNanos);
    Window window = load.endWindow("steady");
    add(light("Latency of a put, p50", "ms"), cluster, window.p50Millis());
    add(light("Latency of a put, p99", "ms"), cluster, window.p99Millis());
    add(light("Failed requests", ""), cluster, window.failures());
    add(light("CPU usage of a member", "millicores"), cluster, 1000 * cores / cluster.size());
    add(light("Memory of a member", "MiB"), cluster, cluster.memberRssBytes() >> 20);
  }

  private void measureCrash(BenchCluster cluster, LightLoad load)
      throws IOException, InterruptedException {
    int leader = cluster.leaderIndex();
    cluster.kill(leader);
    LockSupport.parkNanos(PAUSE.toNanos());
    Window window = load.endWindow("failover");
    add(crash("Writes pause when the leader crashes", "ms"), cluster, window.longestPauseMillis());
    add(crash("Requests that fail when the leader crashes", ""), cluster, window.failures());

    long startNanos = System.nanoTime();
    cluster.startMember(leader);
    add(
        crash("A crashed member serves again after", "s"),
        cluster,
        (System.nanoTime() - startNanos) / 1e9);
    var unused = load.endWindow("rejoin");
  }

  private void measureRollingRestart(BenchCluster cluster, LightLoad load)
      throws IOException, InterruptedException {
    long nanos = 0;
    for (int member = 0; member < cluster.size(); member++) {
      long startNanos = System.nanoTime();
      cluster.stop(member);
      cluster.startMember(member);
      nanos += System.nanoTime() - startNanos;
      LockSupport.parkNanos(PAUSE.toNanos());
    }
    Window window = load.endWindow("restart");
    add(crash("Time to stop and start one member", "s"), cluster, nanos / 1e9 / cluster.size());
    add(crash("Latency of a put during a rolling restart, p50", "ms"), cluster, window.p50Millis());
    add(crash("Latency of a put during a rolling restart, p99", "ms"), cluster, window.p99Millis());
    add(crash("Requests that fail during a rolling restart", ""), cluster, window.failures());
  }

  private void add(Measure measure, BenchCluster cluster, double value) {
    comparison.results().add(measure, cluster.system(), value);
  }
}
