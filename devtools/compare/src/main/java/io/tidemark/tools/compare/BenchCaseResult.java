package io.tidemark.tools.compare;

import io.tidemark.tools.bench.report.BenchReport;
import io.tidemark.tools.bench.report.ReportJson;
import io.tidemark.tools.chaos.MinMedianMax;
import io.tidemark.tools.compare.BenchRunResult.Footprint;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * All runs of one benchmark case, which is one row of the results table. The i-th etcd run and the
 * i-th Tidemark run form a pair. Either list may be empty.
 */
record BenchCaseResult(
    BenchCase benchCase,
    String description,
    List<BenchRunResult> etcd,
    List<BenchRunResult> tidemark) {
  private static final Map<String, ToDoubleFunction<BenchRunResult>> METRICS = metrics();

  BenchCaseResult {
    etcd = List.copyOf(etcd);
    tidemark = List.copyOf(tidemark);
  }

  private static Map<String, ToDoubleFunction<BenchRunResult>> metrics() {
    Map<String, ToDoubleFunction<BenchRunResult>> metrics = new LinkedHashMap<>();
    metrics.put("operations_per_second", run -> run.report().operationsPerSecond());
    metrics.put("p50_ms", run -> run.report().latencySummary().p50());
    metrics.put("p99_ms", run -> run.report().latencySummary().p99());
    metrics.put("cpu_seconds_per_million", BenchRunResult::cpuSecondsPerMillion);
    metrics.put("rss_mebibytes", BenchRunResult::rssMebibytes);
    metrics.put("client_cores", BenchRunResult::clientCores);
    metrics.put("idle_cluster_cores", BenchRunResult::idleClusterCores);
    metrics.put("foreign_cores", BenchRunResult::otherProcessCores);
    metrics.put("ready_cpu_seconds", ofFootprint(Footprint::readyCpuSeconds));
    metrics.put("idle_rss_mebibytes", ofFootprint(each -> each.idleRssBytes() / 1048576.0));
    metrics.put("write_amplification", ofFootprint(Footprint::writeAmplification));
    metrics.put("millicores", ofFootprint(Footprint::millicores));
    metrics.put("idle_millicores", ofFootprint(Footprint::idleMillicores));
    return metrics;
  }

  /** Returns a metric that is NaN for runs without a footprint. */
  private static ToDoubleFunction<BenchRunResult> ofFootprint(ToDoubleFunction<Footprint> metric) {
    return run -> run.footprint() == null ? Double.NaN : metric.applyAsDouble(run.footprint());
  }

  /**
   * Divides {@code metric} of each Tidemark run by that of the matching etcd run, and returns the
   * minimum, median and maximum.
   */
  MinMedianMax ratio(String metric) {
    return MinMedianMax.ofRatios(values(tidemark, metric), values(etcd, metric));
  }

  static List<Double> values(List<BenchRunResult> runs, String metric) {
    ToDoubleFunction<BenchRunResult> value = METRICS.getOrDefault(metric, run -> 0);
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
    json.put("row", benchCase.name());
    json.put("workload", description);
    json.put("routing", benchCase.routing().name().toLowerCase(Locale.ROOT));
    for (String metric : METRICS.keySet()) {
      if (values(etcd.isEmpty() ? tidemark : etcd, metric).contains(Double.NaN)) {
        continue;
      }
      Map<String, Object> summaries = new LinkedHashMap<>();
      if (!etcd.isEmpty()) {
        summaries.put("etcd", toJson(MinMedianMax.of(values(etcd, metric))));
      }
      if (!tidemark.isEmpty()) {
        summaries.put("tidemark", toJson(MinMedianMax.of(values(tidemark, metric))));
      }
      if (!etcd.isEmpty() && !tidemark.isEmpty()) {
        summaries.put("ratio", toJson(ratio(metric)));
      }
      json.put(metric, summaries);
    }
    json.put("etcd_runs", etcd.stream().map(BenchRunResult::toJson).toList());
    json.put("tidemark_runs", tidemark.stream().map(BenchRunResult::toJson).toList());
    return json;
  }

  private static Map<String, Object> toJson(MinMedianMax statistics) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("median", ReportJson.round(statistics.median(), 4));
    json.put("min", ReportJson.round(statistics.min(), 4));
    json.put("max", ReportJson.round(statistics.max(), 4));
    return json;
  }

  /** Returns the description with any error counts, because errors distort the results. */
  String label() {
    return description + errorRemark();
  }

  String errorRemark() {
    return errors(etcd) + errors(tidemark) == 0 ? "" : " (" + errorCounts() + ")";
  }

  /** Returns this case's rows of the table of the steady load. */
  List<String> toSteadyRows() {
    String loaded =
        tableRow(
            label(),
            formatMedians("p50_ms", 1),
            formatMedians("p99_ms", 1),
            formatMedians("millicores", 0),
            formatMedians("rss_mebibytes", 0));
    if (!benchCase.measuresIdleCpu()) {
      return List.of(loaded);
    }
    return List.of(
        loaded,
        tableRow("idle, before the load", "-", "-", "-", formatMedians("idle_rss_mebibytes", 0)),
        tableRow("idle, after the load", "-", "-", formatMedians("idle_millicores", 0), "-"));
  }

  /** Returns a row of the throughput table. */
  String toSummary() {
    return tableRow(
        label(),
        benchCase.generator().toMarkdown(),
        formatMedians("operations_per_second", 0),
        formatRatio("operations_per_second"),
        hasLatency() ? formatMedians("p50_ms", 1) : "-",
        formatMedians("cpu_seconds_per_million", 1),
        formatMedians("rss_mebibytes", 0));
  }

  /** Returns a row of the table of freshly started clusters. */
  String toFootprint() {
    return tableRow(
        description,
        formatMedians("write_amplification", 1),
        formatMedians("rss_mebibytes", 0),
        formatMedians("ready_cpu_seconds", 2));
  }

  /** Returns a row of the details table. */
  String toDetails() {
    return tableRow(
        "`" + benchCase.fullName() + "`",
        hasLatency() ? formatMedians("p99_ms", 1) : "-",
        hasLatency() ? formatRatio("p99_ms") : "-",
        formatMedians("client_cores", 2),
        formatMedians("idle_cluster_cores", 2),
        formatMedians("foreign_cores", 2),
        remarks().strip());
  }

  private static String tableRow(String... cells) {
    return "| " + String.join(" | ", cells) + " |";
  }

  private boolean hasLatency() {
    return Stream.concat(etcd.stream(), tidemark.stream())
        .anyMatch(run -> run.report().latencySummary().max() > 0);
  }

  private String errorCounts() {
    return "errors " + errors(etcd) + "/" + errors(tidemark);
  }

  private String formatMedians(String metric, int fractionDigits) {
    return formatMedian(etcd, metric, fractionDigits)
        + " / "
        + formatMedian(tidemark, metric, fractionDigits);
  }

  private String formatRatio(String metric) {
    return etcd.isEmpty() || tidemark.isEmpty() ? "-" : ratio(metric).toText();
  }

  private static String formatMedian(List<BenchRunResult> runs, String metric, int fractionDigits) {
    return runs.isEmpty()
        ? "-"
        : String.format(
            Locale.ROOT,
            "%,." + fractionDigits + "f",
            MinMedianMax.of(values(runs, metric)).median());
  }

  /**
   * Returns, for each run, the p99 latency of background puts during the workload divided by their
   * p99 before it; empty if the case has no background puts.
   */
  private static List<Double> putP99Ratios(List<BenchRunResult> runs) {
    return runs.stream()
        .map(run -> run.report().notes().get(BenchReport.P99_RATIO))
        .filter(Number.class::isInstance)
        .map(ratio -> ((Number) ratio).doubleValue())
        .toList();
  }

  private static String formatPutP99Ratios(List<BenchRunResult> runs) {
    return runs.isEmpty() ? "-" : MinMedianMax.of(putP99Ratios(runs)).toText();
  }

  private String remarks() {
    StringBuilder remarks = new StringBuilder();
    if (!putP99Ratios(etcd).isEmpty() || !putP99Ratios(tidemark).isEmpty()) {
      remarks
          .append("  p99 of puts, during / before: ")
          .append(formatPutP99Ratios(etcd))
          .append(" / ")
          .append(formatPutP99Ratios(tidemark));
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
