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
 * Measures lists and bulk operations on one member of each system, and fails if their responses
 * differ. Blocks.
 *
 * @param program the client, built from {@code it-tests/etcd/compareload}
 * @param memberFlags command-line flags for the members of both systems
 * @param objects the number of objects, a multiple of 1,000
 * @param duration the time for which a run repeats a read
 */
record ApiBenchRunner(
    String program,
    Path directory,
    List<String> memberFlags,
    int objects,
    Duration duration,
    PrintWriter progress) {
  private static final Duration TIMEOUT = Duration.ofMinutes(30);
  private static final long MEMORY_BYTES = 1L << 30;

  private record Row(String operation, String title) {}

  private static final Row FILL =
      new Row("fill", "Write every object twice in transactions of 100 puts, on a new member");

  /** The writes come last, so that the reads see only what {@link #FILL} has written. */
  private static final List<Row> ROWS =
      List.of(
          new Row("count", "Count the objects"),
          new Row("first-page", "Read the first page of 500 objects"),
          new Row("list", "List all objects in pages of 500"),
          new Row("list-after-put", "List them in pages, after a put of another key"),
          new Row(
              "list-past", "List them in pages, at a revision since which every key has changed"),
          new Row("get-tenth", "Read a tenth of the objects in one response"),
          new Row("keys-only", "Read all keys, without values, in one response"),
          new Row("snapshot", "Download a snapshot"),
          new Row("update", "Send 100 transactions of 100 updates with `prev_kv`"),
          new Row("delete-tenth", "Delete a tenth of the objects in one request"),
          new Row("revoke", "Revoke a lease with 10,000 keys"));

  /** Runs each row on each system in turn, {@code pairs} times. */
  List<ApiBenchResult> run(List<SystemUnderTest> systems, int pairs)
      throws IOException, InterruptedException {
    List<ApiBenchResult> results = new ArrayList<>();
    List<BenchCluster> clusters = new ArrayList<>();
    try {
      // Each fill needs new members. The last ones serve the other rows.
      for (int pair = 0; pair < pairs; pair++) {
        clusters.forEach(BenchCluster::deleteData);
        clusters.clear();
        for (SystemUnderTest system : systems) {
          clusters.add(BenchCluster.start(system, directory, config(system)));
        }
        results.addAll(measurePair(clusters, FILL));
      }
      for (Row row : ROWS) {
        // etcd takes part in the warm-up too, because both systems must receive the same writes.
        var unused = measurePair(clusters, new Row(row.operation, "(warm-up) " + row.title));
        for (int pair = 0; pair < pairs; pair++) {
          results.addAll(measurePair(clusters, row));
        }
      }
    } finally {
      clusters.forEach(BenchCluster::close);
    }
    return results;
  }

  private BenchClusterConfig config(SystemUnderTest system) {
    List<String> flags = new ArrayList<>(memberFlags);
    if (!system.isEtcd()) {
      flags.add(0, "--memory-bytes=" + MEMORY_BYTES);
    }
    return new BenchClusterConfig(1, flags);
  }

  private List<ApiBenchResult> measurePair(List<BenchCluster> clusters, Row row)
      throws InterruptedException {
    List<ApiBenchResult> pair = new ArrayList<>();
    for (BenchCluster cluster : clusters) {
      for (BenchCluster each : clusters) {
        each.awaitIdle();
      }
      pair.add(measure(cluster, row));
    }
    if (pair.stream().map(ApiBenchResult::checksum).distinct().count() > 1) {
      throw new BenchException("etcd and Tidemark sent different responses: " + pair);
    }
    return pair;
  }

  private ApiBenchResult measure(BenchCluster cluster, Row row) {
    String system = cluster.system().name();
    ExternalCommand.Result run =
        ExternalCommand.of(program, "api", row.operation, cluster.address(0))
            .withArgs(
                Long.toString(cluster.pid(0)),
                Integer.toString(objects),
                duration.toMillis() + "ms")
            .run(TIMEOUT);
    if (run.exitCode() != 0) {
      throw new BenchException(row.operation + " failed on " + system + ": " + run.describe());
    }
    ApiBenchResult result = ApiBenchResult.parse(row.title, system, run.out());
    progress.println(result);
    progress.flush();
    return result;
  }
}
