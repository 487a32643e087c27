package io.tidemark.tools.bench.report;

import io.tidemark.tools.report.HtmlPage;
import io.tidemark.tools.report.ReportJson;
import io.tidemark.tools.report.TimeChart;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** Renders a benchmark report as HTML, with per-second plots of throughput and latency. */
public final class BenchHtmlReport {
  private BenchHtmlReport() {}

  /** Returns a self-contained HTML document without scripts or external resources. */
  public static String render(BenchReport report) {
    HtmlPage page = new HtmlPage(report.workload());
    page.element(
        "p",
        String.format(
            Locale.ROOT,
            "%.1f operations per second: %d in %.2f s, %d errors. The client used %.2f s of CPU"
                + " time.",
            report.operationsPerSecond(),
            report.operations(),
            report.seconds(),
            report.errorCount(),
            report.clientCpuSeconds()));
    addTable(page, "Latency", "Milliseconds", report.latencySummary().toJson());
    double[] endTimes = values(report, BenchReport.Interval::seconds);
    Arrays.parallelPrefix(endTimes, Double::sum);
    TimeChart chart = new TimeChart(Arrays.stream(endTimes).max().orElse(0));
    chart.plot("operations per second", endTimes, line(report, s -> s.operations() / s.seconds()));
    chart.plot("p99 latency, ms", endTimes, line(report, BenchReport.Interval::p99Millis));
    page.chart(chart);
    addTable(page, "Error", "Count", report.errors());
    addTable(page, "Additional metric", "Value", report.notes());
    return page.render();
  }

  private static List<TimeChart.Series> line(
      BenchReport report, ToDoubleFunction<BenchReport.Interval> metric) {
    return List.of(new TimeChart.Series("#0b62a4", values(report, metric)));
  }

  private static double[] values(
      BenchReport report, ToDoubleFunction<BenchReport.Interval> metric) {
    return report.series().stream().mapToDouble(metric).toArray();
  }

  private static void addTable(
      HtmlPage page, String nameHeader, String valueHeader, Map<String, ?> rows) {
    if (!rows.isEmpty()) {
      page.table(
          List.of(nameHeader, valueHeader),
          rows.entrySet().stream()
              .map(row -> List.of(row.getKey(), ReportJson.encode(row.getValue())))
              .toList());
    }
  }
}
