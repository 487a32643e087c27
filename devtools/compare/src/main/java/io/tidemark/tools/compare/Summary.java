package io.tidemark.tools.compare;

import io.tidemark.tools.bench.report.BenchPhases;
import io.tidemark.tools.chaos.MinMedianMax;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The table of README.md. All its rows of throughput use {@code tidemark-bench}, so that a reader
 * can compare them.
 */
final class Summary {
  static final List<WatchBenchRunner.Row> WATCH_ROWS =
      List.of(WatchBenchRunner.MULTIPLEXED, WatchBenchRunner.BUSY_BROADCAST);

  private static final BenchPhases PHASES =
      BenchPhases.of(Duration.ofMillis(500), Duration.ofSeconds(5));

  /** The clients first learn the keys' revisions, and the first compaction comes after 6 s. */
  private static final BenchPhases KUBERNETES_PHASES =
      BenchPhases.of(Duration.ofSeconds(5), Duration.ofSeconds(6));

  private static final double MEBIBYTE = 1 << 20;

  private Summary() {}

  /** One number of a row, with the runs of each system. */
  private record Metric(List<Double> etcd, List<Double> tidemark, boolean higherIsBetter) {
    /** Formats the median of one system, in bold if it is the better one. */
    String format(boolean ofEtcd) {
      List<Double> own = ofEtcd ? etcd : tidemark;
      List<Double> other = ofEtcd ? tidemark : etcd;
      if (own.isEmpty()) {
        return "-";
      }
      double median = MinMedianMax.of(own).median();
      double lead = (median - MinMedianMax.of(other).median()) * (higherIsBetter ? 1 : -1);
      String text =
          String.format(Locale.ROOT, median < 20 ? "%.1f" : "%,.0f", median).replace(".0", "");
      return !other.isEmpty() && lead > 0 ? "**" + text + "**" : text;
    }
  }

  /** Measures the rows of throughput, and returns them in the order of the table. Blocks. */
  static List<BenchCaseResult> measureThroughput(
      ComparisonRunner runner, int pairs, Duration jitWarmup)
      throws IOException, InterruptedException {
    BenchCase manyClients = BenchCase.named("put-256@spread");
    BenchCase oneClient = BenchCase.named("put-1@leader");
    BenchCase gets = BenchCase.named("range-lin-256@spread");
    BenchCase kubernetes = BenchCase.named("kubernetes-4k@spread").onWarmClusters();
    BenchCase largeValues = BenchCase.named("put-1mb-16@spread").onWarmClusters();

    runner.startClusters();
    runner.warmUp(List.of(manyClients, oneClient, gets), jitWarmup);
    BenchCaseResult manyClientsResult = runner.run(manyClients, pairs, PHASES);
    BenchCaseResult oneClientResult = runner.run(oneClient, pairs, PHASES);
    BenchCaseResult getsResult = runner.run(gets, pairs, PHASES);
    // These two replace the small values, so they come last. Most of their code is compiled by now.
    runner.compact();
    runner.warmUp(List.of(kubernetes), jitWarmup.dividedBy(2));
    BenchCaseResult kubernetesResult = runner.run(kubernetes, pairs, KUBERNETES_PHASES);
    runner.warmUp(List.of(largeValues), jitWarmup.dividedBy(4));
    BenchCaseResult largeValuesResult = runner.run(largeValues, pairs, PHASES);
    runner.stopClusters();

    BenchCaseResult coldResult =
        runner.runFresh(
            BenchCase.named("cold-put-256@spread"),
            pairs,
            BenchPhases.of(Duration.ZERO, Duration.ofSeconds(10)));
    return List.of(
        manyClientsResult,
        coldResult,
        oneClientResult,
        largeValuesResult,
        getsResult,
        kubernetesResult);
  }

  /** Returns the conditions and the table of medians. */
  static String toMarkdown(ComparisonReport report) {
    List<String> lines =
        new ArrayList<>(List.of(report.conditions(), "", "| | etcd | Tidemark |", "|---|---|---|"));
    List<WatchBenchResult> watches = report.watches();
    lines.add(
        watchRow(
            "10,000 watchers on 20 streams: CPU per event, µs / p99 latency, ms",
            WatchBenchRunner.MULTIPLEXED.title(),
            watches));
    lines.add(
        watchRow(
            "1,000 connections watch 100 puts per second: the same",
            WatchBenchRunner.BUSY_BROADCAST.title(),
            watches));
    lines.add(
        watchRow(
            "100,000 watchers resume on a new cluster: seconds / put p99, ms",
            WatchBenchRunner.STORM,
            watches));
    List<RecoveryResult> runs = report.recoveries();
    lines.add(
        row(
            "100 puts and 100 gets of 4 KiB per second, a minute after the start: put p50 / p99, ms / CPU of a member, millicores"
                + steadyFailures(runs),
            metric(runs, run -> run.steady().window().p50Millis()),
            metric(runs, run -> run.steady().window().p99Millis()),
            metric(runs, run -> run.steady().millicores())));
    lines.add(
        row(
            "SIGKILL of the leader under that load: no put succeeds for, ms / failed requests / that member serves again after its start, s",
            metric(runs, run -> run.failover().millis()),
            metric(runs, run -> run.failover().failures()),
            metric(runs, run -> run.rejoinMillis() / 1000)));
    report.cases().forEach(result -> lines.add(throughputRow(result)));
    lines.add(
        row(
            "Resident memory of a member, idle / under 100 puts and 100 gets per second, MiB",
            metric(runs, run -> run.steady().idleRssBytes() / MEBIBYTE),
            metric(runs, run -> run.steady().rssBytes() / MEBIBYTE)));
    return String.join("\n", lines) + "\n";
  }

  /** Returns a remark if requests failed, because the latencies leave those out. */
  private static String steadyFailures(List<RecoveryResult> runs) {
    boolean failed = runs.stream().anyMatch(run -> run.steady().window().failures() > 0);
    return failed ? " (with errors)" : "";
  }

  private static String watchRow(String title, String row, List<WatchBenchResult> all) {
    List<WatchBenchResult> runs = all.stream().filter(run -> run.row().equals(row)).toList();
    return row(
        title,
        watchMetric(runs, WatchBenchResult::cost),
        watchMetric(runs, WatchBenchResult::p99Millis));
  }

  private static Metric watchMetric(
      List<WatchBenchResult> runs, Function<WatchBenchResult, Double> value) {
    return new Metric(
        WatchBenchResult.values(runs, SystemUnderTest.ETCD, value),
        WatchBenchResult.values(runs, SystemUnderTest.TIDEMARK, value),
        false);
  }

  private static String throughputRow(BenchCaseResult result) {
    String label = result.label().replace("**", "");
    String metric = "operations_per_second";
    return row(
        Character.toUpperCase(label.charAt(0)) + label.substring(1) + ": per second",
        new Metric(
            BenchCaseResult.values(result.etcd(), metric),
            BenchCaseResult.values(result.tidemark(), metric),
            true));
  }

  private static Metric metric(List<RecoveryResult> runs, Function<RecoveryResult, Double> value) {
    return new Metric(
        runs.stream().filter(run -> run.system().isEtcd()).map(value).toList(),
        runs.stream().filter(run -> !run.system().isEtcd()).map(value).toList(),
        false);
  }

  private static String row(String title, Metric... metrics) {
    return "| %s | %s | %s |".formatted(title, cell(metrics, true), cell(metrics, false));
  }

  private static String cell(Metric[] metrics, boolean ofEtcd) {
    return Arrays.stream(metrics)
        .map(metric -> metric.format(ofEtcd))
        .collect(Collectors.joining(" / "));
  }
}
