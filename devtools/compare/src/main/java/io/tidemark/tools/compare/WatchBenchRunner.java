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
 * @param rows what to measure after the storm
 */
record WatchBenchRunner(
    String program,
    Path directory,
    BenchClusterConfig config,
    List<Row> rows,
    PrintWriter progress) {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  static final String STORM = "Storm: 100,000 watchers resume on a new cluster, s";

  record Row(String title, String flags) {}

  static final Row BUSY_BROADCAST =
      new Row(
          "Busy broadcast: 1,000 connections, 100 puts/s, µs", "-conns=1000 -puts=300 -rate=100");
  static final Row MULTIPLEXED =
      new Row(
          "Multiplexed: 20 streams of 500 watchers, 10 puts/s, µs",
          "-conns=20 -watchers=500 -puts=50 -rate=10");
  static final List<Row> ROWS =
      List.of(
          new Row("Broadcast: 1,000 connections, 10 puts/s, µs", "-conns=1000 -puts=50 -rate=10"),
          BUSY_BROADCAST,
          MULTIPLEXED,
          new Row(
              "Informers: 50 watchers with `prev_kv`, 200 puts/s of 4 KiB, µs",
              "-conns=50 -prev-kv -value-bytes=4096 -puts=1000 -rate=200"),
          new Row(
              "Catch-up: 1 watcher with `prev_kv`, 20,000 revisions, µs", "-prev-kv -puts=20000"),
          new Row("Catch-up: 200 watchers, 5,000 revisions, µs", "-conns=200 -puts=5000"),
          new Row("Churn: 50 streams create and cancel watchers, µs", "-conns=50 -churn=4s"));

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
      for (Row row : rows) {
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
      for (Row row : rows) {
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
