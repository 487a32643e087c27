package io.tidemark.tools.compare;

import com.google.common.io.Closer;
import io.tidemark.tools.compare.Site.Puts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Measures puts, and the join of a learner, under the conditions of a {@link Site}. Blocks. */
record SiteRunner(Comparison comparison, Site site) {
  private static final int JOIN_MEGABYTES = 200;
  private static final String JOIN = "A new learner catches up on " + JOIN_MEGABYTES + " MB";

  private interface Run {
    double millis(SiteCluster cluster) throws InterruptedException;
  }

  void run() throws IOException, InterruptedException {
    try (Closer closer = Closer.create()) {
      List<SiteCluster> clusters = new ArrayList<>();
      for (SystemUnderTest system : comparison.systems()) {
        SiteCluster cluster =
            new SiteCluster(system, site, comparison.directory(), comparison.config());
        closer.register(cluster::close);
        clusters.add(cluster);
        fill(cluster);
      }
      // The join comes first, while both systems hold the same data.
      measure(JOIN, clusters, cluster -> cluster.timeJoin().toMillis());
      for (Puts puts : site.rows) {
        for (SiteCluster cluster : clusters) {
          warmUp(cluster, puts, puts.equals(site.rows.get(0)));
        }
        measure(puts.title(), clusters, cluster -> put(cluster, puts));
      }
    }
  }

  private void fill(SiteCluster cluster) {
    List<String> arguments = new ArrayList<>(cluster.clientFlags(false));
    arguments.addAll(List.of("put", "--val-size=1000000", "--key-size=16", "--sequential-keys"));
    arguments.add("--key-space-size=" + JOIN_MEGABYTES);
    var unused = comparison.benchmark().run(arguments, 8, JOIN_MEGABYTES);
  }

  /** The first run of a row also finds the number of requests for the next. */
  private void warmUp(SiteCluster cluster, Puts puts, boolean first) {
    if (first && !cluster.members().system().isEtcd()) {
      comparison.warmUp(
          cluster.members(),
          () -> List.of(Puts.MANY, Puts.MANY.viaFollower()).forEach(many -> put(cluster, many)));
    }
    var unused = put(cluster, puts) + put(cluster, puts);
  }

  private void measure(String title, List<SiteCluster> clusters, Run run)
      throws InterruptedException {
    for (SiteCluster cluster : comparison.inTurns(clusters)) {
      BenchCluster.awaitIdle(clusters.stream().map(SiteCluster::members).toList());
      comparison
          .results()
          .add(site.measure(title), cluster.members().system(), run.millis(cluster));
    }
  }

  private double put(SiteCluster cluster, Puts puts) {
    List<String> arguments = new ArrayList<>(cluster.clientFlags(puts.throughFollower()));
    arguments.addAll(List.of("put", "--key-size=24", "--key-space-size=10000"));
    arguments.addAll(List.of("--val-size=" + puts.valueBytes(), "--rate=" + puts.rate()));
    return comparison
        .benchmark()
        .run(arguments, puts.clients(), comparison.schedule().duration())
        .meanMillis();
  }
}
