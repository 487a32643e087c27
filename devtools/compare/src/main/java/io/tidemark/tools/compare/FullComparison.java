package io.tidemark.tools.compare;

import io.tidemark.tools.bench.report.BenchPhases;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The results of one run that fill docs/performance/index.md and the table of README.md.
 *
 * @param cluster the throughput of a cluster, by the titles of the rows
 * @param oneMember the throughput of a single member, by the same titles
 */
record FullComparison(
    String conditions,
    Map<String, BenchCaseResult> cluster,
    Map<String, BenchCaseResult> oneMember,
    List<WatchBenchResult> watches,
    List<RecoveryResult> recoveries,
    List<ApiBenchResult> api,
    List<SiteBenchResult> sites,
    List<CpuLimitRunner.Result> cpuLimits) {

  private static final BenchPhases PHASES =
      BenchPhases.of(Duration.ofMillis(500), Duration.ofSeconds(5));

  /** The clients first learn the keys' revisions, and the first compaction comes after 6 s. */
  private static final BenchPhases KUBERNETES_PHASES =
      BenchPhases.of(Duration.ofSeconds(5), Duration.ofSeconds(6));

  /**
   * Measures the rows of throughput with {@code tidemark-bench}, and returns them by title. Blocks.
   */
  static Map<String, BenchCaseResult> measureThroughput(
      ComparisonRunner runner, int pairs, Duration jitWarmup)
      throws IOException, InterruptedException {
    BenchCase manyClients = BenchCase.named("put-256@spread");
    BenchCase oneClient = BenchCase.named("put-1@leader");
    BenchCase gets = BenchCase.named("range-lin-256@spread");
    BenchCase kubernetes = BenchCase.named("kubernetes-4k@spread").onWarmClusters();
    BenchCase largeValues = BenchCase.named("put-1mb-16@spread").onWarmClusters();
    Map<String, BenchCaseResult> results = new LinkedHashMap<>();

    runner.startClusters();
    runner.warmUp(List.of(manyClients, oneClient, gets), jitWarmup);
    results.put("Puts from 256 clients", runner.run(manyClients, pairs, PHASES));
    results.put("Puts from one client", runner.run(oneClient, pairs, PHASES));
    results.put("Linearizable gets from 256 clients", runner.run(gets, pairs, PHASES));

    // These two replace the small values, so they come last. Most of their code is compiled by now.
    runner.compact();
    runner.warmUp(List.of(kubernetes), jitWarmup.dividedBy(2));
    results.put(
        "Updates as Kubernetes makes them", runner.run(kubernetes, pairs, KUBERNETES_PHASES));
    runner.warmUp(List.of(largeValues), jitWarmup.dividedBy(4));
    results.put("Puts of 1 MB", runner.run(largeValues, pairs, PHASES));
    runner.stopClusters();

    results.put(
        "Puts in the first 10 seconds after a start",
        runner.runFresh(
            BenchCase.named("cold-put-256@spread"),
            pairs,
            BenchPhases.of(Duration.ZERO, Duration.ofSeconds(10))));
    return results;
  }

  /** Returns the table of README.md. */
  String summary() {
    ResultTable table = new ResultTable("Three members");
    cluster.forEach((title, result) -> table.addThroughput(title + ", per second", result));
    boolean failed = recoveries.stream().anyMatch(run -> run.steady().window().failures() > 0);
    return table
        .addCost(
            "A put under light load takes (p99)" + (failed ? " (with errors)" : ""),
            "ms",
            recoveries,
            run -> run.steady().window().p99Millis())
        .addCost(
            "An event reaches 10,000 watchers in (p99)",
            "ms",
            WatchBenchResult.ofRow(watches, WatchBenchRunner.MULTIPLEXED.title()),
            WatchBenchResult::p99Millis)
        .addCost(
            "100,000 watchers reconnect in",
            "s",
            WatchBenchResult.ofRow(watches, WatchBenchRunner.STORM),
            WatchBenchResult::cost)
        .addCost(
            "Writes pause when the leader crashes",
            "ms",
            recoveries,
            run -> run.failover().millis())
        .addCost(
            "A crashed member serves again after",
            "s",
            recoveries,
            run -> run.rejoinMillis() / 1000)
        .addCost(
            "Memory of a member under light load",
            "MiB",
            recoveries,
            run -> run.steady().rssBytes() >> 20)
        .toMarkdown();
  }

  /** Returns the conditions, the {@link #summary} and the tables of the page. */
  String toMarkdown() {
    List<String> parts = new ArrayList<>(List.of(conditions + "\n", summary()));
    parts.add(throughputTables("three members", cluster));
    parts.add(throughputTables("one member", oneMember));
    parts.add(SiteBenchResult.toTables(sites));
    parts.add(WatchBenchResult.toTables(watches));
    parts.add(RecoveryResult.toTables(recoveries));
    parts.add(ApiBenchResult.toTable(api));
    parts.add(CpuLimitRunner.toTables(cpuLimits));
    return String.join("\n", parts);
  }

  private static String throughputTables(String members, Map<String, BenchCaseResult> results) {
    ResultTable throughput = new ResultTable("Operations per second, " + members);
    ResultTable cpu = new ResultTable("CPU time per operation, " + members);
    results.forEach(throughput::addThroughput);
    results.forEach(cpu::addCpuTime);
    return throughput.toMarkdownWithRatios() + "\n" + cpu.toMarkdownWithRatios();
  }

  Map<String, Object> toJson(List<String> memberFlags) {
    Map<String, Object> json =
        new ComparisonReport(conditions, List.copyOf(cluster.values()), recoveries, watches)
            .toJson(memberFlags);
    json.put("one_member", oneMember.values().stream().map(BenchCaseResult::toJson).toList());
    json.put("api", api.stream().map(ApiBenchResult::toJson).toList());
    json.put("sites", sites.stream().map(SiteBenchResult::toJson).toList());
    json.put("cpu_limits", cpuLimits.stream().map(CpuLimitRunner.Result::toJson).toList());
    return json;
  }
}
