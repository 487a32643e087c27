package io.tidemark.tools.bench.report;

import java.util.Locale;
import java.util.Map;

/** Renders a benchmark report as HTML, with per-second plots of throughput and latency. */
public final class BenchHtmlReport {
  private BenchHtmlReport() {}

  /** Returns a self-contained HTML document without scripts or external resources. */
  public static String render(BenchReport report) {
    Map<String, Object> metrics = report.latencySummary().toJson();
    StringBuilder html = new StringBuilder(8 << 10);
    html.append("<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><title>")
        .append(escapeHtml(report.workload()))
        .append("</title><style>body{font:15px sans-serif;margin:2em;max-width:50em}")
        .append("td,th{padding:.2em 1em .2em 0;text-align:left}svg{display:block;font-size:12px}")
        .append("line{stroke:#d5dae0}circle{fill:#0b62a4}")
        .append("polyline{fill:none;stroke:#0b62a4;stroke-width:1.5}</style></head><body>\n<h1>")
        .append(escapeHtml(report.workload()))
        .append("</h1>\n<p>")
        .append(
            String.format(
                Locale.ROOT,
                "%.1f operations per second: %d in %.2f s, %d errors. The client used %.2f s"
                    + " of CPU time.",
                report.operationsPerSecond(),
                report.operations(),
                report.seconds(),
                report.errorCount(),
                report.clientCpuSeconds()))
        .append("</p>\n");
    appendTable("Latency, ms", metrics, html);
    html.append(
        SvgPlot.render(
            "Operations per second", report.series(), s -> s.operations() / s.seconds()));
    html.append(
        SvgPlot.render(
            "p99 latency per second, ms", report.series(), BenchReport.Interval::p99Millis));
    if (!report.errors().isEmpty()) {
      appendTable("Errors", report.errors(), html);
    }
    if (!report.notes().isEmpty()) {
      appendTable("Additional metrics", report.notes(), html);
    }
    return html.append("</body></html>\n").toString();
  }

  private static void appendTable(String title, Map<String, ?> rows, StringBuilder html) {
    html.append("<h2>").append(title).append("</h2>\n<table>\n");
    rows.forEach(
        (name, value) ->
            html.append("<tr><th>")
                .append(escapeHtml(name))
                .append("</th><td>")
                .append(escapeHtml(ReportJson.encode(value)))
                .append("</td></tr>\n"));
    html.append("</table>\n");
  }

  private static String escapeHtml(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
  }
}
