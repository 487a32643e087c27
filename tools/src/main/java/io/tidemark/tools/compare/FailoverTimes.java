package io.tidemark.tools.compare;

import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.runner.FailoverProbe;
import io.tidemark.tools.bench.workload.BenchKeySpace;
import io.tidemark.tools.report.MinMedianMax;
import io.tidemark.tools.report.ReportJson;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The times for which a cluster accepted no writes after its leader was killed.
 *
 * @param seconds one value per failover, in order
 */
record FailoverTimes(SystemUnderTest system, List<Double> seconds) {
  private static final Duration FAILOVER_TIMEOUT = Duration.ofMinutes(1);

  /**
   * Kills and restarts the leader of each cluster {@code times} times, alternating between the
   * clusters.
   */
  static List<FailoverTimes> measure(List<BenchCluster> clusters, int times, BenchKeySpace keys)
      throws InterruptedException {
    List<FailoverTimes> failovers =
        clusters.stream()
            .map(cluster -> new FailoverTimes(cluster.system(), new ArrayList<>()))
            .toList();
    for (int i = 0; i < times; i++) {
      for (int index = 0; index < clusters.size(); index++) {
        failovers
            .get(index)
            .seconds
            .add(measureOnce(clusters.get(index), keys).toMillis() / 1000.0);
      }
    }
    return failovers;
  }

  private static Duration measureOnce(BenchCluster cluster, BenchKeySpace keys)
      throws InterruptedException {
    cluster.awaitReady();
    int leader = cluster.leaderIndex();
    List<BenchEndpoint> survivors = new ArrayList<>(cluster.endpoints());
    survivors.remove(leader);
    Duration downtime =
        FailoverProbe.timeToFirstWrite(
            () -> cluster.kill(leader), survivors, keys, FAILOVER_TIMEOUT);
    cluster.restart(leader);
    cluster.awaitReady();
    return downtime;
  }

  String toText() {
    MinMedianMax summary = MinMedianMax.of(seconds);
    return String.format(
        Locale.ROOT,
        "%s %.1f s (median of %d, %.1f to %.1f)",
        system.productName(),
        summary.median(),
        seconds.size(),
        summary.min(),
        summary.max());
  }

  Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("system", system.name());
    json.put("summary", MinMedianMax.of(seconds).toJson());
    json.put("seconds", seconds.stream().map(each -> ReportJson.round(each, 3)).toList());
    return json;
  }
}
