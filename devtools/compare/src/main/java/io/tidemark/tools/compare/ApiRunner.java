package io.tidemark.tools.compare;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures lists and bulk operations on one member of each system, and fails if their responses
 * differ. Blocks.
 *
 * @param objects the number of objects, a multiple of 1,000
 */
record ApiRunner(Comparison comparison, int objects) {
  private static final long MEMORY_BYTES = 1L << 30;

  /** The time of one operation, and a checksum of its responses. */
  record Run(double millis, String checksum) {}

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

  void run() throws IOException, InterruptedException {
    List<BenchCluster> clusters = new ArrayList<>();
    try {
      // Each fill needs new members. The last ones serve the other rows.
      for (int pair = 0; pair < comparison.schedule().pairs(); pair++) {
        clusters.forEach(BenchCluster::close);
        clusters.clear();
        for (SystemUnderTest system : comparison.systems()) {
          clusters.add(comparison.start(system, config(system)));
        }
        measurePair(clusters, FILL);
      }
      for (Row row : ROWS) {
        // etcd takes part in the warm-up too, because both systems must receive the same writes.
        for (BenchCluster cluster : clusters) {
          var unused = execute(cluster, row.operation);
        }
        for (int pair = 0; pair < comparison.schedule().pairs(); pair++) {
          measurePair(clusters, row);
        }
      }
    } finally {
      clusters.forEach(BenchCluster::close);
    }
  }

  private BenchClusterConfig config(SystemUnderTest system) {
    List<String> flags = new ArrayList<>(comparison.config().flags());
    if (!system.isEtcd()) {
      flags.add(0, "--memory-bytes=" + MEMORY_BYTES);
    }
    return new BenchClusterConfig(1, flags);
  }

  private void measurePair(List<BenchCluster> clusters, Row row) throws InterruptedException {
    Measure measure = Measure.cost("Lists and bulk operations", row.title, "ms");
    List<String> checksums = new ArrayList<>();
    for (BenchCluster cluster : clusters) {
      BenchCluster.awaitIdle(clusters);
      Run run = execute(cluster, row.operation);
      comparison.results().add(measure, cluster.system(), run.millis);
      checksums.add(run.checksum);
    }
    if (checksums.stream().distinct().count() > 1) {
      throw new BenchException("etcd and Tidemark sent different responses: " + row.title);
    }
  }

  /** Runs an operation of {@code compareload api} against the first member. */
  Run execute(BenchCluster cluster, String operation) {
    long millis = comparison.schedule().duration().toMillis();
    List<String> fields =
        comparison.load(
            cluster.system(),
            "api %s %s %s %sms".formatted(operation, cluster.address(0), objects, millis));
    return new Run(Double.parseDouble(fields.get(0)), fields.get(1));
  }
}
