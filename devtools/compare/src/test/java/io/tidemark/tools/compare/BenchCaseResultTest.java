package io.tidemark.tools.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.LatencySummary;
import io.tidemark.tools.bench.runner.BenchKeySpace;
import io.tidemark.tools.bench.runner.BenchWorkload;
import io.tidemark.tools.chaos.MinMedianMax;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BenchCaseResultTest {
  private static BenchRunResult runResult(long operations, double p99, double cpuSeconds) {
    return runResult(operations, p99, cpuSeconds, Map.of());
  }

  private static BenchRunResult runResult(
      long operations, double p99, double cpuSeconds, Map<String, Object> notes) {
    BenchReport report =
        new BenchReport(
            "put",
            2,
            operations,
            new LatencySummary(1, 1, 2, p99, p99, p99),
            Map.of(),
            notes,
            0.5,
            List.of());
    return new BenchRunResult(report, cpuSeconds, 3L << 20, 0, 1, false, null);
  }

  private final BenchCaseResult result =
      new BenchCaseResult(
          BenchCase.all(Routing.SPREAD, 500).get(0),
          "puts",
          List.of(runResult(2000, 4, 0.2), runResult(1000, 8, 0.2)),
          List.of(runResult(3000, 2, 0.1), runResult(500, 8, 0.4)));

  @Test
  void watchRowsShowMediansAndTheRatiosOfPairs() {
    List<WatchBenchResult> runs =
        List.of(
            WatchBenchResult.parse("live", "etcd", "60 9 1 20\n"),
            WatchBenchResult.parse("live", "tidemark", "30 5 2 10\n"),
            WatchBenchResult.parse("live", "etcd", "40 7 1 20\n"),
            WatchBenchResult.parse("live", "tidemark", "10 3 1 10\n"),
            WatchBenchResult.parse(WatchBenchRunner.STORM, "etcd", "6.2 50 0 0\n"));
    assertEquals(
        List.of(
            "| live | 8 ms | **4 ms** | 0.49 | 0.43 to 0.56 |",
            "| live | 50 µs | **20 µs** | 0.38 | 0.25 to 0.50 |",
            "| 100,000 watchers resume on a new cluster | 6.2 s | - | - | - |",
            "| Latency of another client's puts, p99 | 50 ms | - | - | - |"),
        WatchBenchResult.toTables(runs)
            .lines()
            .filter(line -> line.startsWith("| ") && !line.contains("etcd"))
            .toList());
  }

  @Test
  void apiRowsShowMediansAndTheRatiosOfPairs() {
    List<ApiBenchResult> runs =
        List.of(
            ApiBenchResult.parse("list", "etcd", "3000 90 00c0ffee\n"),
            ApiBenchResult.parse("list", "tidemark", "1500 50 00c0ffee\n"),
            ApiBenchResult.parse("list", "etcd", "2000 70 00c0ffee\n"),
            ApiBenchResult.parse("list", "tidemark", "500 30 00c0ffee\n"),
            ApiBenchResult.parse("count", "etcd", "6.2 5 0000002a\n"));
    assertEquals(
        List.of(
            "| list | 2,500 ms | **1,000 ms** | 0.38 | 0.25 to 0.50 |",
            "| count | 6.2 ms | - | - | - |"),
        ApiBenchResult.toTable(runs).lines().skip(2).toList());
  }

  @Test
  void computesRatiosPairwise() {
    assertEquals(new MinMedianMax(1, 0.5, 1.5), result.ratio("operations_per_second"));
    assertEquals(new MinMedianMax(0.75, 0.5, 1), result.ratio("p99_ms"));
    assertEquals(new MinMedianMax(1, 1, 1), result.ratio("rss_mebibytes"));
  }

  @Test
  void cpuTimeIsPerMillionOperations() {
    assertEquals(100.0, runResult(2000, 1, 0.2).cpuSecondsPerMillion());
    assertEquals(0.0, runResult(0, 1, 0.2).cpuSecondsPerMillion());
  }

  @Test
  void omittedClusterHasNoResults() {
    assertEquals(
        "| puts | `tidemark-bench` | - / 875 | - | - / 1.0 | - / 416.7 | - / 3 |",
        new BenchCaseResult(result.benchCase(), "puts", List.of(), result.tidemark()).toSummary());
  }

  @Test
  void descriptionIncludesValueSizeClientsAndRouting() {
    BenchKeySpace keys = new BenchKeySpace("k/", 10, 256, 1);
    List<BenchCase> cases = BenchCase.all(Routing.SPREAD, 500);
    assertEquals("puts of 256 B, 1 client, all members", cases.get(0).describe(keys));
    assertEquals(
        "puts of 16 KiB, 256 clients, all members", cases.get(cases.size() - 1).describe(keys));
  }

  @Test
  void rendersMarkdownReport() {
    List<RecoveryResult> recoveries =
        Stream.of("w: 3.5 9.0 2 1000", "w: 4.0 9.0 2 2000", "w: 4.0 9.0 2 1200")
            .map(RecoveryResult.Window::parse)
            .map(
                w ->
                    new RecoveryResult(
                        new SystemUnderTest("etcd", "etcd"),
                        new RecoveryResult.Steady(w, 0, 0, 0),
                        new RecoveryResult.Restart(w, 9),
                        w,
                        70))
            .toList();
    ComparisonReport report =
        new ComparisonReport("One machine.", List.of(result), recoveries, List.of());
    List<String> summary = report.summary().lines().toList();
    assertEquals("One machine.", summary.get(0));
    assertEquals(
        List.of(
            "| puts | `tidemark-bench` | 750 / 875 | 1.00 (0.50-1.50) | 1.0 / 1.0 | 150.0 / 416.7 | 3 / 3 |",
            "",
            "| Light load | etcd | Tidemark | Tidemark ÷ etcd | Range |",
            "|---|---|---|---|---|",
            "| Latency of a put, p50 | 4 ms | - | - | - |"),
        summary.subList(5, 10));
    assertEquals(
        "| Writes pause when the leader crashes | 1,200 ms | - | - | - |", summary.get(18));
    List<String> lines = report.toText().lines().toList();
    assertEquals(summary, lines.subList(4, 4 + summary.size()));
    assertEquals(
        "| `put-1@spread` | 6.0 / 5.0 | 0.75 (0.50-1.00) | 0.25 / 0.25 | 0.00 / 0.00 | 0.50 / 0.50 |  |",
        lines.get(lines.size() - 1));
  }

  @Test
  void onlyRowsOfFreshClustersHaveAFootprint() {
    BenchCase kubernetes = named("kubernetes-32k");
    BenchRunResult run = runResult(2000, 4, 0.2);
    BenchCaseResult fresh =
        new BenchCaseResult(
            kubernetes,
            kubernetes.describe(new BenchKeySpace("k/", 10, 256, 1)),
            List.of(
                run.withFootprint(
                    new BenchRunResult.Footprint(0.06, 1 << 20, 4.2, 30, Double.NaN))),
            List.of(
                run.withFootprint(
                    new BenchRunResult.Footprint(1.5, 2 << 20, 2.1, 90, Double.NaN))));
    List<String> lines =
        new ComparisonReport("", List.of(fresh, result), List.of(), List.of())
            .summary()
            .lines()
            .toList();
    assertEquals(
        List.of(
            "| Kubernetes load, objects of 32 KiB, 64 clients, all members | 4.2 / 2.1 | 3 / 3 | 0.06 / 1.50 |"),
        lines.subList(10, lines.size()));
    assertTrue(fresh.toJson().containsKey("write_amplification"));
    assertFalse(result.toJson().containsKey("write_amplification"));
    assertFalse(fresh.toJson().containsKey("idle_millicores"));
  }

  @Test
  void steadyLoadComesFirstAndIsFollowedByTheIdleRows() {
    List<BenchCaseResult> cases =
        List.of(result, steadyResult("cold-steady"), steadyResult("steady"));
    List<String> lines =
        new ComparisonReport("", cases, List.of(), List.of()).summary().lines().toList();
    assertEquals(
        List.of(
            "| cold-steady | 1.0 / 1.0 | 4.0 / 8.0 | 30 / 90 | 3 / 3 |",
            "| steady | 1.0 / 1.0 | 4.0 / 8.0 | 30 / 90 | 3 / 3 |",
            "| idle, before the load | - | - | - | 1 / 2 |",
            "| idle, after the load | - | - | 5 / 7 | - |",
            ""),
        lines.subList(5, 10));
    assertEquals(List.of(result.toSummary(), ""), lines.subList(12, 14));
  }

  private static BenchCaseResult steadyResult(String name) {
    return new BenchCaseResult(
        named(name),
        name,
        List.of(
            runResult(200, 4, 0.2)
                .withFootprint(new BenchRunResult.Footprint(0, 1 << 20, 0, 30, 5))),
        List.of(
            runResult(200, 8, 0.2)
                .withFootprint(new BenchRunResult.Footprint(0, 2 << 20, 0, 90, 7))));
  }

  private static BenchCase named(String name) {
    return BenchCase.all(Routing.SPREAD, 500).stream()
        .filter(each -> each.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void routingSelectsEndpoints() {
    List<BenchEndpoint> members =
        List.of(new BenchEndpoint("a", 1), new BenchEndpoint("b", 1), new BenchEndpoint("c", 1));
    assertEquals(List.of(members.get(2)), Routing.LEADER.selectEndpoints(members, 2));
    assertEquals(List.of(members.get(0)), Routing.FOLLOWER.selectEndpoints(members, 2));
    assertEquals(members, Routing.SPREAD.selectEndpoints(members, 2));
    BenchCluster cluster =
        new BenchCluster(
            new SystemUnderTest("x", "prog"),
            new BenchClusterConfig(3, List.of()).memberSpecs(Path.of("/d"), 26000));
    BenchCase latency =
        BenchCase.all(Routing.LEADER, 500).stream()
            .filter(benchCase -> benchCase.name().equals("watch-latency-follower"))
            .findFirst()
            .orElseThrow();
    assertEquals(
        new BenchWorkload.Watch(
            "watch-latency-follower", List.of(new BenchEndpoint("127.0.0.1", 26001)), 1, 256, 500),
        latency.workloadFor(cluster, 0));
  }

  @Test
  void longAndSlowCasesWarmUpWithAnotherWorkload() {
    List<String> names =
        BenchCase.all(Routing.LEADER, 500).stream()
            .filter(benchCase -> !benchCase.forWarmup().workload().equals(benchCase.workload()))
            .map(BenchCase::name)
            .toList();
    assertEquals(List.of("cold-steady", "steady"), names);
  }
}
