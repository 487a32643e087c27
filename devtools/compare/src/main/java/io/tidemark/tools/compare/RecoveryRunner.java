package io.tidemark.tools.compare;

import io.tidemark.tools.compare.RecoveryResult.Restart;
import io.tidemark.tools.compare.RecoveryResult.Steady;
import io.tidemark.tools.compare.RecoveryResult.Window;
import io.tidemark.tools.process.Cgroup;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures a steady load on a new cluster, and under that load the death of the leader, its return
 * and a rolling restart. Blocks.
 *
 * @param program the client, built from {@code it-tests/etcd/compareload}
 */
record RecoveryRunner(
    String program, Path directory, BenchClusterConfig config, PrintWriter progress) {
  private static final Duration WARMUP = Duration.ofSeconds(50);
  private static final Duration STEADY_WINDOW = Duration.ofSeconds(10);

  /** The time after each restart and after the kill, which counts towards the results. */
  private static final Duration PAUSE = Duration.ofSeconds(4);

  /** Runs each system in turn, {@code pairs} times. */
  List<RecoveryResult> run(List<SystemUnderTest> systems, int pairs)
      throws IOException, InterruptedException {
    List<RecoveryResult> results = new ArrayList<>();
    List<Cgroup> cgroups = new ArrayList<>();
    try {
      if (pairs > 0) {
        createCgroups(cgroups);
      }
      for (int run = 0; run < pairs * systems.size(); run++) {
        SystemUnderTest system = systems.get(run % systems.size());
        try (BenchCluster cluster = BenchCluster.start(system, directory, config, cgroups)) {
          results.add(measure(cluster));
          cluster.deleteData();
        }
        progress.println(results.get(run));
        progress.flush();
      }
    } finally {
      cgroups.forEach(Cgroup::close);
    }
    return results;
  }

  /** Gives the members equal shares of the CPU, as Kubernetes would. */
  private void createCgroups(List<Cgroup> cgroups) {
    try {
      while (cgroups.size() < config.members()) {
        cgroups.add(Cgroup.withDefaultCpuWeight());
      }
    } catch (IOException e) {
      progress.println("without cgroups, a starting member slows the others down: " + e);
    }
  }

  private RecoveryResult measure(BenchCluster cluster) throws IOException, InterruptedException {
    cluster.awaitIdle();
    long idleRssBytes = cluster.memberRssBytes();
    try (LightLoad load = new LightLoad(program, cluster, directory)) {
      LockSupport.parkNanos(WARMUP.toNanos());
      var unused = load.endWindow("warm-up");
      Steady steady = measureSteady(cluster, load, idleRssBytes);

      int leader = cluster.leaderIndex();
      cluster.kill(leader);
      LockSupport.parkNanos(PAUSE.toNanos());
      Window failover = load.endWindow("failover");

      long startNanos = System.nanoTime();
      cluster.startMember(leader);
      double rejoinMillis = (System.nanoTime() - startNanos) / 1e6;
      unused = load.endWindow("rejoin");
      Restart restart = measureRollingRestart(cluster, load);
      return new RecoveryResult(cluster.system(), steady, restart, failover, rejoinMillis);
    }
  }

  private Steady measureSteady(BenchCluster cluster, LightLoad load, long idleRssBytes)
      throws IOException {
    long startNanos = System.nanoTime();
    double cpuSecondsBefore = cluster.usage().cpuSeconds();
    LockSupport.parkNanos(STEADY_WINDOW.toNanos());
    double cores =
        (cluster.usage().cpuSeconds() - cpuSecondsBefore) * 1e9 / (System.nanoTime() - startNanos);
    return new Steady(
        load.endWindow("steady"),
        1000 * cores / config.members(),
        idleRssBytes,
        cluster.memberRssBytes());
  }

  private Restart measureRollingRestart(BenchCluster cluster, LightLoad load)
      throws IOException, InterruptedException {
    long restartNanos = 0;
    for (int member = 0; member < config.members(); member++) {
      long startNanos = System.nanoTime();
      cluster.restart(member);
      restartNanos += System.nanoTime() - startNanos;
      LockSupport.parkNanos(PAUSE.toNanos());
    }
    return new Restart(load.endWindow("restart"), restartNanos / 1e9 / config.members());
  }
}
