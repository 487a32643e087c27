package io.tidemark.tools.compare;

import com.google.common.io.Closer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Measures the operations per second of a saturated cluster, and their CPU time. Blocks. */
record ThroughputRunner(Comparison comparison, BenchClusterConfig config) {
  static final String MANY_PUTS = "Puts from 256 clients";
  static final String SINGLE_PUTS = "Puts from one client";
  static final String GETS = "Linearizable gets from 256 clients";
  static final String KUBERNETES = "Updates as Kubernetes makes them";
  static final String LARGE_PUTS = "Puts of 1 MB";
  static final String FIRST_PUTS = "The first 100,000 puts after a start";

  static final int MANY_CLIENTS = 256;
  private static final long FIRST_PUT_COUNT = 100_000;
  private static final int VALUE_BYTES = 256;
  private static final String READ_KEY = "key";

  /** Two compactions fall into this time. */
  private static final Duration KUBERNETES_DURATION = Duration.ofSeconds(9);

  private record Run(double seconds, double operationsPerSecond) {
    Run(EtcdBenchmark.Report report) {
      this(report.seconds(), report.requestsPerSecond());
    }
  }

  private interface Load {
    Run run(BenchCluster cluster);
  }

  private static Measure rate(int members, String title) {
    return Measure.rate("Operations per second, " + describe(members), title);
  }

  private static String describe(int members) {
    return switch (members) {
      case 1 -> "one member";
      case 3 -> "three members";
      default -> members + " members";
    };
  }

  void run() throws IOException, InterruptedException {
    try (Closer closer = Closer.create()) {
      List<BenchCluster> clusters = new ArrayList<>();
      for (SystemUnderTest system : comparison.systems()) {
        BenchCluster cluster = closer.register(comparison.start(system, config));
        cluster.put(READ_KEY, "v".repeat(VALUE_BYTES));
        clusters.add(cluster);
      }
      measure(MANY_PUTS, clusters, c -> timed(puts(all(c), VALUE_BYTES), MANY_CLIENTS));
      measure(SINGLE_PUTS, clusters, c -> timed(puts(leader(c), VALUE_BYTES), 1));
      measure(GETS, clusters, c -> timed(List.of("range", READ_KEY, all(c)), MANY_CLIENTS));
      measure(KUBERNETES, clusters, this::kubernetes);
      measure(LARGE_PUTS, clusters, c -> timed(puts(all(c), 1_000_000), 16));
    }
    for (SystemUnderTest system : comparison.runs()) {
      try (BenchCluster cluster = comparison.start(system, config)) {
        record(FIRST_PUTS, cluster, this::firstPuts);
      }
    }
  }

  private void measure(String title, List<BenchCluster> clusters, Load load)
      throws InterruptedException {
    for (BenchCluster cluster : clusters) {
      // No row pays for the history of the previous ones.
      cluster.compact();
      comparison.warmUp(cluster, () -> List.of(load, load).forEach(run -> run.run(cluster)));
    }
    for (BenchCluster cluster : comparison.inTurns(clusters)) {
      BenchCluster.awaitIdle(clusters);
      record(title, cluster, load);
    }
  }

  private void record(String title, BenchCluster cluster, Load load) {
    double cpuSecondsBefore = cluster.usage().cpuSeconds();
    Run run = load.run(cluster);
    double cpuMicros = (cluster.usage().cpuSeconds() - cpuSecondsBefore) * 1e6;
    Results results = comparison.results();
    results.add(rate(config.members(), title), cluster.system(), run.operationsPerSecond);
    results.add(
        Measure.cost("CPU time per operation, " + describe(config.members()), title, "µs"),
        cluster.system(),
        cpuMicros / (run.seconds * run.operationsPerSecond));
  }

  private Run timed(List<String> load, int clients) {
    return new Run(comparison.benchmark().run(load, clients, comparison.schedule().duration()));
  }

  private Run firstPuts(BenchCluster cluster) {
    List<String> load = puts(all(cluster), VALUE_BYTES);
    return new Run(comparison.benchmark().run(load, MANY_CLIENTS, FIRST_PUT_COUNT));
  }

  private Run kubernetes(BenchCluster cluster) {
    long seconds = KUBERNETES_DURATION.toSeconds();
    String arguments = "kubernetes " + seconds + "s " + String.join(" ", cluster.addresses());
    List<String> fields = comparison.load(cluster.system(), arguments);
    return new Run((double) seconds, Double.parseDouble(fields.get(0)));
  }

  static List<String> puts(String endpoints, int valueBytes) {
    return List.of(
        "put", "--key-size=24", "--key-space-size=10000", "--val-size=" + valueBytes, endpoints);
  }

  static String all(BenchCluster cluster) {
    return "--endpoints=" + String.join(",", cluster.addresses());
  }

  private static String leader(BenchCluster cluster) {
    return "--endpoints=" + cluster.address(cluster.leaderIndex());
  }
}
