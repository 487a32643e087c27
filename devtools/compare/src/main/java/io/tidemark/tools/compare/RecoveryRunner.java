package io.tidemark.tools.compare;

import io.tidemark.tools.compare.RecoveryResult.Window;
import io.tidemark.tools.process.Cgroup;
import io.tidemark.tools.process.ExternalCommand;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures a rolling restart and the death of the leader under a steady load. Blocks.
 *
 * @param program the client, built from {@code it-tests/etcd/compareload}
 */
record RecoveryRunner(
    String program, Path directory, BenchClusterConfig config, PrintWriter progress) {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration WARMUP = Duration.ofSeconds(40);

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
    String[] endpoints =
        cluster.endpoints().stream().map(e -> e.host() + ":" + e.port()).toArray(String[]::new);
    try (ExternalCommand.Running load =
        ExternalCommand.of(program, "steady")
            .withArgs(endpoints)
            .start(directory.resolve("compareload.log"))) {
      LockSupport.parkNanos(WARMUP.toNanos());
      var unused = endWindow(load, "warm-up");

      long restartNanos = 0;
      for (int member = 0; member < endpoints.length; member++) {
        long startNanos = System.nanoTime();
        cluster.restart(member);
        restartNanos += System.nanoTime() - startNanos;
        LockSupport.parkNanos(PAUSE.toNanos());
      }
      int leader = cluster.leaderIndex();
      Window restart = endWindow(load, "restart");

      cluster.kill(leader);
      LockSupport.parkNanos(PAUSE.toNanos());
      return new RecoveryResult(
          cluster.system(),
          restart,
          restartNanos / 1e9 / endpoints.length,
          endWindow(load, "failover"));
    }
  }

  private static Window endWindow(ExternalCommand.Running load, String name) throws IOException {
    OutputStream input = load.process().getOutputStream();
    input.write((name + "\n").getBytes(StandardCharsets.UTF_8));
    input.flush();
    return Window.parse(
        load.output().awaitLine("the results", line -> line.startsWith(name + ": "), TIMEOUT));
  }
}
