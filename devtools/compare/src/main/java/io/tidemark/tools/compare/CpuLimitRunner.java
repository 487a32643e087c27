package io.tidemark.tools.compare;

import io.tidemark.tools.compare.LightLoad.Window;
import io.tidemark.tools.process.Cgroup;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures the first minutes of a new cluster under a {@link LightLoad}, with a CPU limit for each
 * member as in a container. Each system runs once. Blocks.
 *
 * @param millicores the limit, in thousandths of a core
 */
record CpuLimitRunner(Comparison comparison, int millicores) {
  private static final Duration WINDOW = Duration.ofSeconds(20);
  private static final int WINDOWS = 9;
  private static final List<Integer> WINDOWS_IN_TABLE = List.of(0, 2, 5, 8);

  void run() throws IOException, InterruptedException {
    for (SystemUnderTest system : comparison.systems()) {
      List<Cgroup> cgroups = new ArrayList<>();
      try {
        while (cgroups.size() < comparison.config().members()) {
          cgroups.add(Cgroup.withCpuLimit(millicores));
        }
        measure(system, cgroups);
      } finally {
        cgroups.forEach(Cgroup::close);
      }
    }
  }

  private void measure(SystemUnderTest system, List<Cgroup> cgroups)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    try (BenchCluster cluster =
            BenchCluster.start(system, comparison.directory(), comparison.config(), cgroups);
        LightLoad load = new LightLoad(comparison, cluster)) {
      add("The cluster is ready after", "s", system, (System.nanoTime() - startNanos) / 1e9);
      for (int i = 0; i < WINDOWS; i++) {
        LockSupport.parkNanos(WINDOW.toNanos());
        // Waiting for an overloaded cluster here would lengthen the next window.
        load.markEnd("window " + i);
      }
      double cpuSeconds = cluster.usage().cpuSeconds() / cluster.size();
      List<Window> windows = new ArrayList<>();
      for (int i = 0; i < WINDOWS; i++) {
        windows.add(load.awaitResults("window " + i));
      }

      long seconds = WINDOW.toSeconds();
      for (int i : WINDOWS_IN_TABLE) {
        String title =
            "Latency of a put in seconds %d to %d, p50".formatted(i * seconds, (i + 1) * seconds);
        add(title, "ms", system, windows.get(i).p50Millis());
      }
      double lastP99 = windows.get(WINDOWS - 1).p99Millis();
      add("Latency of a put in the last of these periods, p99", "ms", system, lastP99);
      add("Failed requests", "", system, windows.stream().mapToDouble(Window::failures).sum());
      add("CPU time of a member", "s", system, cpuSeconds);
    }
  }

  private void add(String title, String unit, SystemUnderTest system, double value) {
    String table = "A limit of %d millicores for each member".formatted(millicores);
    comparison.results().add(Measure.cost(table, title, unit), system, value);
  }
}
