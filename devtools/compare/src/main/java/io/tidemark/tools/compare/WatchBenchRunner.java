package io.tidemark.tools.compare;

import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.process.ExternalCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures watchers on a follower: a reconnect storm on new clusters, and the CPU time of delivery
 * on warm ones. Blocks.
 *
 * @param program the client, built from {@code it-tests/etcd/compareload}
 */
record WatchBenchRunner(
    String program, Path directory, BenchClusterConfig config, PrintWriter progress) {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  static final String STORM = "100,000 watchers resume on a new cluster";

  record Row(String title, String flags) {}

  static final Row MULTIPLEXED =
      new Row(
          "10,000 watchers on 20 streams, 10 puts per second",
          "-conns=20 -watchers=500 -puts=50 -rate=10");

  private static final String LARGE_PUTS = "-value-bytes=32768 -puts=500 -rate=100";

  private static final List<Row> ROWS =
      List.of(
          MULTIPLEXED,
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

  /** Runs each row on each system in turn, {@code pairs} times. */
  List<WatchBenchResult> run(List<SystemUnderTest> systems, int pairs, Duration jitWarmup)
      throws IOException, InterruptedException {
    if (pairs < 1) {
      return List.of();
    }
    List<WatchBenchResult> results = new ArrayList<>();
    List<BenchCluster> clusters = new ArrayList<>();
    try {
      for (int run = 0; run < pairs * systems.size(); run++) {
        results.add(storm(systems.get(run % systems.size())));
      }
      for (SystemUnderTest system : systems) {
        BenchCluster cluster = BenchCluster.start(system, directory, config);
        clusters.add(cluster);
        if (!system.isEtcd()) {
          warmUp(cluster, jitWarmup);
        }
      }
      for (Row row : ROWS) {
        for (int run = 0; run < pairs * clusters.size(); run++) {
          for (BenchCluster cluster : clusters) {
            cluster.awaitIdle();
          }
          results.add(measure(clusters.get(run % clusters.size()), row));
        }
      }
      clusters.forEach(BenchCluster::deleteData);
    } finally {
      clusters.forEach(BenchCluster::close);
    }
    return results;
  }

  private void warmUp(BenchCluster cluster, Duration atLeast) {
    for (long start = System.nanoTime(); System.nanoTime() - start < atLeast.toNanos(); ) {
      for (Row row : ROWS) {
        var unused = measure(cluster, new Row("(warm-up) " + row.title, row.flags));
      }
    }
  }

  private WatchBenchResult storm(SystemUnderTest system) throws IOException, InterruptedException {
    try (BenchCluster cluster = BenchCluster.start(system, directory, config)) {
      String follower = cluster.address(cluster.nextMember(cluster.leaderIndex()));
      WatchBenchResult result = execute(STORM, system, "storm " + follower + " 50 2000");
      cluster.deleteData();
      return result;
    }
  }

  private WatchBenchResult measure(BenchCluster cluster, Row row) {
    int leader = cluster.leaderIndex();
    int follower = cluster.nextMember(leader);
    return execute(
        row.title,
        cluster.system(),
        "watch -leader=%s -member=%s -pid=%s %s"
            .formatted(
                cluster.address(leader),
                cluster.address(follower),
                cluster.pid(follower),
                row.flags));
  }

  private WatchBenchResult execute(String title, SystemUnderTest system, String arguments) {
    ExternalCommand.Result run =
        ExternalCommand.of(program).withArgs(arguments.split(" ", -1)).run(TIMEOUT);
    if (run.exitCode() != 0) {
      throw new BenchException(arguments + " failed on " + system.name() + ": " + run.describe());
    }
    WatchBenchResult result = WatchBenchResult.parse(title, system.name(), run.out());
    progress.println(result);
    progress.flush();
    return result;
  }
}
