package io.tidemark.ctl.bench.report;

import java.util.Locale;
import java.util.Map;

/** A report as a page for a browser: the figures, and how they went second by second. */
public final class BenchHtmlReport {
  private BenchHtmlReport() {}

  /** The page, complete in itself: no scripts, nothing to load. */
  public static String of(BenchReport report) {
    Map<String, Object> figures = report.latency().toJson();
    StringBuilder page = new StringBuilder(8 << 10);
    page.append("<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><title>")
        .append(escaped(report.load()))
        .append("</title><style>body{font:15px sans-serif;margin:2em;max-width:50em}")
        .append("td,th{padding:.2em 1em .2em 0;text-align:left}svg{display:block;font-size:12px}")
        .append("line{stroke:#d5dae0}circle{fill:#0b62a4}")
        .append("polyline{fill:none;stroke:#0b62a4;stroke-width:1.5}</style></head><body>\n<h1>")
        .append(escaped(report.load()))
        .append("</h1>\n<p>")
        .append(
            String.format(
                Locale.ROOT,
                "%.1f operations a second: %d in %.2f s, %d errors. The client took %.2f s of CPU.",
                report.operationsPerSecond(),
                report.operations(),
                report.seconds(),
                report.errorCount(),
                report.clientCpuSeconds()))
        .append("</p>\n");
    table("Latency, ms", figures, page);
    page.append(
        SvgPlot.of("Operations a second", report.series(), s -> s.operations() / s.seconds()));
    page.append(
        SvgPlot.of("p99 of each second, ms", report.series(), BenchReport.Interval::p99Millis));
    if (!report.errors().isEmpty()) {
      table("Errors", report.errors(), page);
    }
    if (!report.notes().isEmpty()) {
      table("Besides", report.notes(), page);
    }
    return page.append("</body></html>\n").toString();
  }

  private static void table(String title, Map<String, ?> rows, StringBuilder page) {
    page.append("<h2>").append(title).append("</h2>\n<table>\n");
    rows.forEach(
        (name, value) ->
            page.append("<tr><th>")
                .append(escaped(name))
                .append("</th><td>")
                .append(escaped(ReportJson.of(value)))
                .append("</td></tr>\n"));
    page.append("</table>\n");
  }

  private static String escaped(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
  }
}
