package io.tidemark.ctl.compare;

import io.tidemark.ctl.bench.report.BenchReport;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** All runs of one line: the i-th of each contender make a pair. Either list may be empty. */
record BenchCaseResult(
    BenchCase row, String workload, List<BenchRunResult> etcd, List<BenchRunResult> tidemark) {
  private static final Map<String, ToDoubleFunction<BenchRunResult>> FIGURES = figures();

  BenchCaseResult {
    etcd = List.copyOf(etcd);
    tidemark = List.copyOf(tidemark);
  }

  private static Map<String, ToDoubleFunction<BenchRunResult>> figures() {
    Map<String, ToDoubleFunction<BenchRunResult>> figures = new LinkedHashMap<>();
    figures.put("operations_per_second", run -> run.report().operationsPerSecond());
    figures.put("p50_ms", run -> run.report().latency().p50());
    figures.put("p99_ms", run -> run.report().latency().p99());
    figures.put("cpu_seconds_per_million", BenchRunResult::cpuSecondsPerMillion);
    figures.put("rss_mebibytes", BenchRunResult::rssMebibytes);
    figures.put("client_cores", BenchRunResult::clientCores);
    figures.put("idle_cluster_cores", BenchRunResult::idleClusterCores);
    figures.put("foreign_cores", BenchRunResult::foreignCores);
    return figures;
  }

  /** The ratio Tidemark to etcd, pair by pair. */
  MinMedianMax ratio(String figure) {
    return MinMedianMax.ofRatios(values(tidemark, figure), values(etcd, figure));
  }

  private static List<Double> values(List<BenchRunResult> runs, String figure) {
    ToDoubleFunction<BenchRunResult> value = FIGURES.getOrDefault(figure, run -> 0);
    return runs.stream().map(value::applyAsDouble).toList();
  }

  private static long errors(List<BenchRunResult> runs) {
    return runs.stream().mapToLong(run -> run.report().errorCount()).sum();
  }

  private static long leaderChanges(List<BenchRunResult> runs) {
    return runs.stream().filter(BenchRunResult::leaderChanged).count();
  }

  Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("row", row.name());
    json.put("workload", workload);
    json.put("through", row.through().name().toLowerCase(Locale.ROOT));
    for (String figure : FIGURES.keySet()) {
      Map<String, Object> spreads = new LinkedHashMap<>();
      if (!etcd.isEmpty()) {
        spreads.put("etcd", MinMedianMax.of(values(etcd, figure)).toJson());
      }
      if (!tidemark.isEmpty()) {
        spreads.put("tidemark", MinMedianMax.of(values(tidemark, figure)).toJson());
      }
      if (!etcd.isEmpty() && !tidemark.isEmpty()) {
        spreads.put("ratio", ratio(figure).toJson());
      }
      json.put(figure, spreads);
    }
    json.put("etcd_runs", etcd.stream().map(BenchRunResult::toJson).toList());
    json.put("tidemark_runs", tidemark.stream().map(BenchRunResult::toJson).toList());
    return json;
  }

  /** One line of the summary table. Errors are named here too, since they distort a rate. */
  String toSummary() {
    return tableRow(
        workload + (errors(etcd) + errors(tidemark) == 0 ? "" : " (" + errorCounts() + ")"),
        row.client().toMarkdown(),
        both("operations_per_second", 0),
        bothRatio("operations_per_second"),
        hasLatency() ? both("p50_ms", 1) : "-",
        both("cpu_seconds_per_million", 1),
        both("rss_mebibytes", 0));
  }

  /** One line of the details table. */
  String toDetails() {
    return tableRow(
        "`" + row.fullName() + "`",
        hasLatency() ? both("p99_ms", 1) : "-",
        hasLatency() ? bothRatio("p99_ms") : "-",
        both("client_cores", 2),
        both("idle_cluster_cores", 2),
        both("foreign_cores", 2),
        remarks().strip());
  }

  private static String tableRow(String... cells) {
    return "| " + String.join(" | ", cells) + " |";
  }

  private boolean hasLatency() {
    return Stream.concat(etcd.stream(), tidemark.stream())
        .anyMatch(run -> run.report().latency().max() > 0);
  }

  private String errorCounts() {
    return "errors " + errors(etcd) + "/" + errors(tidemark);
  }

  private String both(String figure, int fractionDigits) {
    return median(etcd, figure, fractionDigits) + " / " + median(tidemark, figure, fractionDigits);
  }

  private String bothRatio(String figure) {
    return etcd.isEmpty() || tidemark.isEmpty() ? "-" : ratio(figure).toText();
  }

  private static String median(List<BenchRunResult> runs, String figure, int fractionDigits) {
    return runs.isEmpty()
        ? "-"
        : String.format(
            Locale.ROOT,
            "%,." + fractionDigits + "f",
            MinMedianMax.of(values(runs, figure)).median());
  }

  /** What puts feel of the row's other load; empty where there is none. */
  private static List<Double> putsSlowed(List<BenchRunResult> runs) {
    return runs.stream()
        .map(run -> run.report().notes().get(BenchReport.P99_RATIO))
        .filter(Number.class::isInstance)
        .map(ratio -> ((Number) ratio).doubleValue())
        .toList();
  }

  private static String slowed(List<BenchRunResult> runs) {
    return runs.isEmpty() ? "-" : MinMedianMax.of(putsSlowed(runs)).toText();
  }

  /** Runs whose rate is that of a part of the work. */
  private static long cutShort(List<BenchRunResult> runs) {
    return runs.stream()
        .filter(run -> run.report().notes().containsKey(BenchReport.REVISIONS_LEFT))
        .count();
  }

  private String remarks() {
    StringBuilder remarks = new StringBuilder();
    if (!putsSlowed(etcd).isEmpty() || !putsSlowed(tidemark).isEmpty()) {
      remarks
          .append("  p99 of puts, during / before: ")
          .append(slowed(etcd))
          .append(" / ")
          .append(slowed(tidemark));
    }
    if (cutShort(etcd) + cutShort(tidemark) > 0) {
      remarks.append("  cut short ").append(cutShort(etcd)).append('/').append(cutShort(tidemark));
    }
    if (errors(etcd) + errors(tidemark) > 0) {
      remarks.append("  ").append(errorCounts());
    }
    if (leaderChanges(etcd) + leaderChanges(tidemark) > 0) {
      remarks
          .append("  leader changes ")
          .append(leaderChanges(etcd))
          .append('/')
          .append(leaderChanges(tidemark));
    }
    return remarks.toString();
  }
}
