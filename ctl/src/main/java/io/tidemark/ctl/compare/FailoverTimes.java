package io.tidemark.ctl.compare;

import io.tidemark.ctl.bench.client.BenchEndpoint;
import io.tidemark.ctl.bench.report.ReportJson;
import io.tidemark.ctl.bench.runner.FailoverProbe;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * How long a cluster took no writes after its leader was killed.
 *
 * @param seconds one figure for each death, in order
 */
record FailoverTimes(SystemUnderTest contender, List<Double> seconds) {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  /** Kills the leaders of all clusters in turn, {@code times} each, and starts them again. */
  static List<FailoverTimes> measure(List<BenchCluster> clusters, int times, BenchKeySpace keys)
      throws InterruptedException {
    List<FailoverTimes> kills =
        clusters.stream()
            .map(cluster -> new FailoverTimes(cluster.contender(), new ArrayList<>()))
            .toList();
    for (int i = 0; i < times; i++) {
      for (int of = 0; of < clusters.size(); of++) {
        kills.get(of).seconds.add(kill(clusters.get(of), keys).toMillis() / 1000.0);
      }
    }
    return kills;
  }

  private static Duration kill(BenchCluster cluster, BenchKeySpace keys)
      throws InterruptedException {
    cluster.awaitReady();
    int leader = cluster.leader();
    List<BenchEndpoint> others = new ArrayList<>(cluster.endpoints());
    others.remove(leader);
    Duration without = FailoverProbe.after(() -> cluster.kill(leader), others, keys, LIMIT);
    cluster.restart(leader);
    cluster.awaitReady();
    return without;
  }

  String toText() {
    MinMedianMax spread = MinMedianMax.of(seconds);
    return String.format(
        Locale.ROOT,
        "%s %.1f s (median of %d, %.1f to %.1f)",
        contender.product(),
        spread.median(),
        seconds.size(),
        spread.least(),
        spread.greatest());
  }

  Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("contender", contender.name());
    json.put("spread", MinMedianMax.of(seconds).toJson());
    json.put("seconds", seconds.stream().map(each -> ReportJson.rounded(each, 3)).toList());
    return json;
  }
}
