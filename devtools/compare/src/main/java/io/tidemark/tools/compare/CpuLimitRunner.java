package io.tidemark.tools.compare;

import io.tidemark.tools.compare.RecoveryResult.Window;
import io.tidemark.tools.process.Cgroup;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Measures the first minutes of a new cluster under a {@link LightLoad}, with a CPU limit for each
 * member as in a container. Blocks.
 *
 * @param program the client, built from {@code it-tests/etcd/compareload}
 */
record CpuLimitRunner(
    String program, Path directory, BenchClusterConfig config, PrintWriter progress) {
  private static final Duration WINDOW = Duration.ofSeconds(20);
  private static final int WINDOWS = 9;
  private static final List<Integer> WINDOWS_IN_TABLE = List.of(0, 2, 5, 8);

  /**
   * One run.
   *
   * @param cpuSeconds the mean CPU time of a member, from its start to the end of each window
   */
  record Result(
      SystemUnderTest system,
      int millicores,
      double readySeconds,
      List<Window> windows,
      List<Double> cpuSeconds)
      implements ResultTable.Run {
    @Override
    public boolean isEtcd() {
      return system.isEtcd();
    }

    Map<String, Object> toJson() {
      return Map.of(
          "system", system.name(),
          "millicores", millicores,
          "ready_seconds", readySeconds,
          "windows", windows.stream().map(Window::toJson).toList(),
          "cpu_seconds", cpuSeconds);
    }
  }

  /** Runs each system once for each limit, which is in thousandths of a core. */
  List<Result> run(List<SystemUnderTest> systems, List<Integer> limits)
      throws IOException, InterruptedException {
    List<Result> results = new ArrayList<>();
    for (int millicores : limits) {
      for (SystemUnderTest system : systems) {
        List<Cgroup> cgroups = new ArrayList<>();
        try {
          while (cgroups.size() < config.members()) {
            cgroups.add(Cgroup.withCpuLimit(millicores));
          }
          Result result = measure(system, millicores, cgroups);
          results.add(result);
          progress.println(result);
          progress.flush();
        } finally {
          cgroups.forEach(Cgroup::close);
        }
      }
    }
    return results;
  }

  private Result measure(SystemUnderTest system, int millicores, List<Cgroup> cgroups)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    try (BenchCluster cluster = BenchCluster.start(system, directory, config, cgroups);
        LightLoad load = new LightLoad(program, cluster, directory)) {
      double readySeconds = (System.nanoTime() - startNanos) / 1e9;
      List<Double> cpuSeconds = new ArrayList<>();
      for (int i = 0; i < WINDOWS; i++) {
        LockSupport.parkNanos(WINDOW.toNanos());
        // Waiting for an overloaded cluster here would lengthen the next window.
        load.markEnd("window " + i);
        cpuSeconds.add(cluster.usage().cpuSeconds() / config.members());
      }
      List<Window> windows = new ArrayList<>();
      for (int i = 0; i < WINDOWS; i++) {
        windows.add(load.awaitResults("window " + i));
      }
      cluster.deleteData();
      return new Result(system, millicores, readySeconds, windows, cpuSeconds);
    }
  }

  /** Returns one table for each limit. */
  static String toTables(List<Result> results) {
    return results.stream()
        .map(Result::millicores)
        .distinct()
        .map(
            limit ->
                toTable(limit, results.stream().filter(run -> run.millicores == limit).toList()))
        .collect(Collectors.joining("\n"));
  }

  private static String toTable(int millicores, List<Result> runs) {
    ResultTable table =
        new ResultTable("A limit of %d millicores for each member".formatted(millicores));
    table.addCost("The cluster is ready after", "s", runs, Result::readySeconds);
    long seconds = WINDOW.toSeconds();
    for (int i : WINDOWS_IN_TABLE) {
      String title =
          "Latency of a put in seconds %d to %d, p50".formatted(i * seconds, (i + 1) * seconds);
      table.addCost(title, "ms", runs, run -> run.windows.get(i).p50Millis());
    }
    return table
        .addCost(
            "Latency of a put in the last of these periods, p99",
            "ms",
            runs,
            run -> run.windows.get(WINDOWS - 1).p99Millis())
        .addCost(
            "Failed requests",
            "",
            runs,
            run -> run.windows.stream().mapToDouble(Window::failures).sum())
        .addCost("CPU time of a member", "s", runs, run -> run.cpuSeconds.get(WINDOWS - 1))
        .toMarkdown();
  }
}
