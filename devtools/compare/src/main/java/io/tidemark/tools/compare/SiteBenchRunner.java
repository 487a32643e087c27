package io.tidemark.tools.compare;

import com.google.common.io.Closer;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.compare.Site.Puts;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures puts, and the join of a learner, under the conditions of each {@link Site}. Blocks.
 *
 * @param duration the time of one run
 * @param jitWarmup the time for which Tidemark warms up at each site
 */
record SiteBenchRunner(
    EtcdBenchmarkRunner benchmark,
    Path directory,
    BenchClusterConfig config,
    Duration duration,
    Duration jitWarmup,
    PrintWriter progress) {
  private static final int JOIN_MEGABYTES = 200;
  private static final String JOIN = "A new learner catches up on " + JOIN_MEGABYTES + " MB";

  private interface Measurement {
    double millis(SiteCluster cluster) throws InterruptedException;
  }

  /** Runs each row on each system in turn, {@code pairs} times. */
  List<SiteBenchResult> run(List<SystemUnderTest> systems, List<Site> sites, int pairs)
      throws IOException, InterruptedException {
    List<SiteBenchResult> results = new ArrayList<>();
    for (Site site : sites) {
      try (Closer closer = Closer.create()) {
        List<SiteCluster> clusters = new ArrayList<>();
        for (SystemUnderTest system : systems) {
          SiteCluster cluster = new SiteCluster(system, site, directory, config);
          closer.register(cluster::close);
          clusters.add(cluster);
          fill(cluster);
        }
        // The join comes first, while both systems hold the same data.
        results.addAll(
            measure(site, JOIN, clusters, pairs, cluster -> cluster.timeJoin().toMillis()));
        for (Puts puts : site.rows) {
          for (SiteCluster cluster : clusters) {
            warmUp(cluster, puts, puts.equals(site.rows.get(0)));
          }
          results.addAll(measure(site, puts.title(), clusters, pairs, each -> put(each, puts)));
        }
      }
    }
    return results;
  }

  private void fill(SiteCluster cluster) throws InterruptedException {
    List<String> arguments = new ArrayList<>(cluster.clientFlags(false));
    arguments.addAll(
        List.of("put", "--clients=8", "--val-size=1000000", "--key-size=16", "--sequential-keys"));
    arguments.add("--key-space-size=" + JOIN_MEGABYTES);
    var unused = benchmark.runRequests(JOIN, arguments, JOIN_MEGABYTES, Duration.ZERO);
  }

  /** The first run of a row also finds the number of requests for the next. */
  private void warmUp(SiteCluster cluster, Puts puts, boolean first) throws InterruptedException {
    if (first && !cluster.members().system().isEtcd()) {
      for (long end = System.nanoTime() + jitWarmup.toNanos(); System.nanoTime() - end < 0; ) {
        var unused = put(cluster, Puts.MANY) + put(cluster, Puts.MANY.viaFollower());
      }
    }
    var unused = put(cluster, puts) + put(cluster, puts);
  }

  private List<SiteBenchResult> measure(
      Site site, String row, List<SiteCluster> clusters, int pairs, Measurement measurement)
      throws InterruptedException {
    List<SiteBenchResult> results = new ArrayList<>();
    for (int pair = 0; pair < pairs; pair++) {
      for (SiteCluster cluster : clusters) {
        for (SiteCluster each : clusters) {
          each.members().awaitIdle();
        }
        String system = cluster.members().system().name();
        results.add(new SiteBenchResult(site, row, system, measurement.millis(cluster)));
        progress.println(results.get(results.size() - 1));
        progress.flush();
      }
    }
    return results;
  }

  private double put(SiteCluster cluster, Puts puts) throws InterruptedException {
    List<String> arguments = new ArrayList<>(cluster.clientFlags(puts.throughFollower()));
    arguments.addAll(List.of("put", "--key-size=24", "--key-space-size=10000"));
    arguments.addAll(List.of("--val-size=" + puts.valueBytes(), "--rate=" + puts.rate()));
    BenchReport report = benchmark.run(puts.title(), arguments, puts.clients(), duration);
    if (!report.errors().isEmpty()) {
      throw new BenchException(puts.title() + " failed: " + report.errors());
    }
    return report.latencySummary().mean();
  }
}
