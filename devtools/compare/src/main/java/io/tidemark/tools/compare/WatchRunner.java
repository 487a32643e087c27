package io.tidemark.tools.compare;

import com.google.common.io.Closer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures watchers on a follower: a reconnect storm on new clusters, and the latency and CPU time
 * of delivery on warm ones. Blocks.
 */
record WatchRunner(Comparison comparison) {
  private record Row(String title, String flags) {}

  private static final String LARGE_PUTS = "-value-bytes=32768 -puts=500 -rate=100";

  private static final List<Row> ROWS =
      List.of(
          new Row(
              "10,000 watchers on 20 streams, 10 puts per second",
              "-conns=20 -watchers=500 -puts=50 -rate=10"),
          new Row("1,000 connections, 10 puts per second", "-conns=1000 -puts=50 -rate=10"),
          new Row("1,000 connections, 100 puts per second", "-conns=1000 -puts=300 -rate=100"),
          new Row(
              "50 watchers with `prev_kv`, 200 puts of 4 KiB per second",
              "-conns=50 -prev-kv -value-bytes=4096 -puts=1000 -rate=200"),
          new Row("One watcher, 100 puts of 32 KiB per second", LARGE_PUTS),
          new Row("The same watcher beside 20 slow ones", LARGE_PUTS + " -slow=20"),
          new Row(
              "One watcher with `prev_kv` catches up on 20,000 revisions", "-prev-kv -puts=20000"),
          new Row("200 watchers catch up on 5,000 revisions", "-conns=200 -puts=5000"),
          new Row("50 streams create and cancel watchers", "-conns=50 -churn=4s"));

  static final Measure STORM =
      Measure.cost("Reconnect storm", "100,000 watchers resume on a new cluster", "s");

  private static final Measure STORM_PUTS =
      Measure.cost(STORM.table(), "Latency of another client's puts, p99", "ms");

  private static Measure latency(Row row) {
    return Measure.cost("Time from a put to its event, p99", row.title, "ms");
  }

  void run() throws IOException, InterruptedException {
    try (Closer closer = Closer.create()) {
      List<BenchCluster> clusters = new ArrayList<>();
      for (SystemUnderTest system : comparison.systems()) {
        BenchCluster cluster = closer.register(comparison.start(system, comparison.config()));
        clusters.add(cluster);
        if (!system.isEtcd()) {
          warmUp(cluster);
        }
      }
      for (Row row : ROWS) {
        for (BenchCluster cluster : comparison.inTurns(clusters)) {
          BenchCluster.awaitIdle(clusters);
          measure(cluster, row);
        }
      }
    }
    for (SystemUnderTest system : comparison.runs()) {
      storm(system);
    }
  }

  private void warmUp(BenchCluster cluster) {
    comparison.warmUp(cluster, () -> ROWS.forEach(row -> execute(cluster, row)));
  }

  private void measure(BenchCluster cluster, Row row) {
    List<String> fields = execute(cluster, row);
    double p99Millis = Double.parseDouble(fields.get(1));
    if (p99Millis > 0) {
      comparison.results().add(latency(row), cluster.system(), p99Millis);
    }
    Measure cpu = Measure.cost("CPU time of the follower, per event or watcher", row.title, "µs");
    comparison.results().add(cpu, cluster.system(), Double.parseDouble(fields.get(0)));
  }

  private List<String> execute(BenchCluster cluster, Row row) {
    int leader = cluster.leaderIndex();
    int follower = cluster.nextMember(leader);
    return comparison.load(
        cluster.system(),
        "watch -leader=%s -member=%s -pid=%s %s"
            .formatted(
                cluster.address(leader),
                cluster.address(follower),
                cluster.pid(follower),
                row.flags));
  }

  private void storm(SystemUnderTest system) throws IOException, InterruptedException {
    try (BenchCluster cluster = comparison.start(system, comparison.config())) {
      String follower = cluster.address(cluster.nextMember(cluster.leaderIndex()));
      List<String> fields = comparison.load(system, "storm " + follower + " 50 2000");
      comparison.results().add(STORM, system, Double.parseDouble(fields.get(0)));
      comparison.results().add(STORM_PUTS, system, Double.parseDouble(fields.get(1)));
    }
  }
}
