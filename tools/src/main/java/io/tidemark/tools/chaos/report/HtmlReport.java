package io.tidemark.tools.chaos.report;

import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.load.LeaderPoller;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;

/**
 * Renders a chaos run as a self-contained HTML page with a timeline chart, fault statistics and the
 * violations.
 */
public final class HtmlReport {
  private static final int MAX_VIOLATIONS = 20;
  private static final int PANE_HEIGHT = 110;
  private static final int PANE_GAP = 34;

  private static final String STYLE =
      """
      body { font: 14px/1.45 system-ui, sans-serif; margin: 2em auto; max-width: 1260px; color: #222 }
      svg { width: 100%; background: #fff; border: 1px solid #ddd }
      text { font: 11px system-ui, sans-serif; fill: #555 } .title { font-weight: 600; fill: #222 }
      polyline { fill: none; stroke-width: 1.3 }
      .changed, .p50 { stroke: #1b7f4b } .read { stroke: #2b6cb0 } .unknown { stroke: #c05621 }
      .rejected { stroke: #b83280 } .p99 { stroke: #c53030 } .axis { stroke: #bbb }
      .fault { fill: #c53030; fill-opacity: .16 } .recovering { fill: #dd6b20; fill-opacity: .12 }
      .idle { fill: #6b46c1; fill-opacity: .4 } .violation { stroke: #e00; stroke-width: 2 }
      .m0 { stroke: #2b6cb0; fill: #2b6cb0 } .m1 { stroke: #1b7f4b; fill: #1b7f4b }
      .m2 { stroke: #c05621; fill: #c05621 } .m3 { stroke: #6b46c1; fill: #6b46c1 }
      .m4 { stroke: #b7791f; fill: #b7791f } polyline.m0, polyline.m1, polyline.m2, polyline.m3,
      polyline.m4 { fill: none } .none { fill: #ddd }
      table { border-collapse: collapse } td, th { padding: .2em .8em; border-bottom: 1px solid #ddd;
      text-align: right } td:first-child, th:first-child, .left { text-align: left }
      pre { background: #f7f7f7; padding: .7em; overflow-x: auto; font-size: 12px }
      .passed { color: #1b7f4b } .failed { color: #c53030 }
      """;

  private final RunRecording runRecording;
  private final List<Violation> violations;
  private final Timeline timeline;
  private final SvgBuilder svgBuilder = new SvgBuilder();

  private HtmlReport(RunRecording runRecording, List<Violation> violations) {
    this.runRecording = runRecording;
    this.violations = violations;
    this.timeline = new Timeline(runRecording);
  }

  /**
   * Returns the HTML page.
   *
   * @param summary a one-line summary that starts with {@code PASSED} or {@code FAILED}
   */
  public static String of(RunRecording runRecording, List<Violation> violations, String summary) {
    HtmlReport report = new HtmlReport(runRecording, violations);
    return report.render(summary);
  }

  private String render(String summary) {
    String kind = summary.startsWith("PASSED") ? "passed" : "failed";
    return "<!doctype html>\n<html lang='en'><meta charset='utf-8'><title>Chaos, seed "
        + runRecording.seed()
        + "</title><style>"
        + STYLE
        + "</style>\n<h1>Chaos, seed "
        + runRecording.seed()
        + ", "
        + runRecording.members()
        + " members</h1>\n<p class='"
        + kind
        + "'><b>"
        + Html.escape(summary)
        + "</b></p>\n"
        + renderChart()
        + renderFaultStatistics()
        + renderFaults()
        + renderViolations()
        + "</html>\n";
  }

  private String renderChart() {
    int top = PANE_GAP;
    int bottom = 4 * (PANE_HEIGHT + PANE_GAP) + 20;
    drawFaults(top, bottom - top);
    top = drawRates(top);
    top = drawLatencies(top);
    top = drawLeadership(top);
    drawWatchLag(top);
    drawViolations(PANE_GAP, bottom);
    int seconds = (int) (timeline.bucketCount() * timeline.bucketSeconds());
    for (int tick = 0; tick <= 10; tick++) {
      svgBuilder.text(
          SvgBuilder.x(tick / 10.0) - 8, bottom + 16, "tick", tick * seconds / 10 + " s");
    }
    return svgBuilder.build(bottom + 24);
  }

  private void drawFaults(int top, int height) {
    for (FaultRecord fault : runRecording.faults()) {
      double start = timeline.fraction(fault.startNanos());
      double healed = timeline.fraction(fault.healedNanos());
      String name = fault.scheduled().kind().flagName() + " " + fault.members();
      String style = fault.isEffective() ? "fault" : "idle";
      svgBuilder.rectangle(start, healed, top, height, style, name + ": " + fault.evidence());
      double ready = fault.readyNanos() == 0 ? 1 : timeline.fraction(fault.readyNanos());
      svgBuilder.rectangle(healed, ready, top, height, "recovering", name + " healed, recovering");
      int row = fault.scheduled().number() % 2 == 0 ? 12 : 24;
      svgBuilder.text(SvgBuilder.x(start), row, "name", fault.scheduled().kind().flagName());
    }
  }

  private void drawPaneLabels(int top, String title, double max, String unit) {
    svgBuilder.text(SvgBuilder.LEFT_MARGIN + 4, top + 12, "title", title);
    svgBuilder.text(4, top + 10, "tick", String.format(Locale.ROOT, "%.0f %s", max, unit));
    svgBuilder.text(4, top + PANE_HEIGHT, "tick", "0");
  }

  private int drawRates(int top) {
    double[] changed = timeline.rate(Timeline.Kind.CHANGED);
    double[] read = timeline.rate(Timeline.Kind.READ);
    double[] unknown = timeline.rate(Timeline.Kind.UNKNOWN);
    double[] rejected = timeline.rate(Timeline.Kind.REJECTED);
    double max = Timeline.max(changed, read, unknown, rejected);
    drawPaneLabels(
        top,
        "throughput: writes (green), reads (blue), indeterminate (orange), rejected (pink)",
        max,
        "/s");
    svgBuilder
        .curve(changed, max, top, PANE_HEIGHT, "changed")
        .curve(read, max, top, PANE_HEIGHT, "read");
    svgBuilder
        .curve(unknown, max, top, PANE_HEIGHT, "unknown")
        .curve(rejected, max, top, PANE_HEIGHT, "rejected");
    return top + PANE_HEIGHT + PANE_GAP;
  }

  private int drawLatencies(int top) {
    double[] p50 = timeline.latency(0.5);
    double[] p99 = timeline.latency(0.99);
    double max = Timeline.max(p99);
    drawPaneLabels(top, "latency: p50 (green), p99 (red)", max, "ms");
    svgBuilder.curve(p99, max, top, PANE_HEIGHT, "p99").curve(p50, max, top, PANE_HEIGHT, "p50");
    return top + PANE_HEIGHT + PANE_GAP;
  }

  /** Draws one row per member, colored by the leader that the member reports. */
  private int drawLeadership(int top) {
    svgBuilder.text(
        SvgBuilder.LEFT_MARGIN + 4, top + 12, "title", "leader as reported by each member (color)");
    int height = (PANE_HEIGHT - 20) / runRecording.members();
    for (int member = 0; member < runRecording.members(); member++) {
      int row = top + 18 + member * height;
      int number = member;
      svgBuilder.text(4, row + height / 2 + 4, "m" + member, "m" + member);
      List<LeaderPoller.Sample> samples =
          runRecording.leaderSamples().stream()
              .filter(s -> s.member() == number)
              .sorted(Comparator.comparingLong(LeaderPoller.Sample::nanos))
              .toList();
      for (int i = 0; i < samples.size(); i = drawLeaderSpan(samples, i, row, height)) {}
    }
    return top + PANE_HEIGHT + PANE_GAP;
  }

  /**
   * Draws a run of consecutive samples with the same leader and no gap, and returns the index of
   * the next sample.
   */
  private int drawLeaderSpan(List<LeaderPoller.Sample> samples, int from, int row, int height) {
    LeaderPoller.Sample first = samples.get(from);
    int to = from;
    while (to + 1 < samples.size()
        && samples.get(to + 1).leader() == first.leader()
        && samples.get(to + 1).nanos() - samples.get(to).nanos() < 1_500_000_000L) {
      to++;
    }
    String style = "none";
    for (LeaderPoller.Sample other : runRecording.leaderSamples()) {
      if (other.memberId() == first.leader()) {
        style = "m" + other.member();
        break;
      }
    }
    svgBuilder.rectangle(
        timeline.fraction(first.nanos()),
        timeline.fraction(samples.get(to).nanos() + 250_000_000L),
        row,
        height - 3,
        style,
        "term " + first.term() + ": " + (style.equals("none") ? "no leader" : style));
    return to + 1;
  }

  private void drawWatchLag(int top) {
    double[][] lags = new double[runRecording.members()][];
    for (int member = 0; member < lags.length; member++) {
      lags[member] = timeline.watchLag(member);
    }
    double max = Timeline.max(lags);
    drawPaneLabels(
        top, "maximum watch lag per member, from write acknowledgement to event", max, "ms");
    for (int member = 0; member < lags.length; member++) {
      svgBuilder.curve(lags[member], max, top, PANE_HEIGHT, "m" + member);
    }
  }

  private void drawViolations(int top, int bottom) {
    for (Violation violation : violations.stream().limit(MAX_VIOLATIONS).toList()) {
      OptionalLong timestamp = ViolationExcerpt.timestamp(runRecording, violation);
      if (timestamp.isPresent()) {
        svgBuilder.line(
            timeline.fraction(timestamp.getAsLong()),
            top,
            bottom,
            "violation",
            violation.kind() + " at revision " + violation.revision());
      }
    }
  }

  private String renderFaultStatistics() {
    StringBuilder table = new StringBuilder();
    table.append(
        "<h2>Fault impact</h2>\n<p>Median / maximum in milliseconds. Failover: time until"
            + " another member became leader. Recovery: time from healing until all members were"
            + " serving. Write outage: longest interval without an acknowledged"
            + " write.</p>\n<table><tr><th>fault<th>count<th>failover<th>recovery<th>write"
            + " outage</tr>\n");
    for (FaultStatistics.Row row : FaultStatistics.of(runRecording)) {
      table.append(
          String.format(
              Locale.ROOT,
              "<tr><td>%s<td>%d<td>%s<td>%s<td>%s</tr>%n",
              row.kind().flagName(),
              row.count(),
              format(row.detect()),
              format(row.recover()),
              format(row.outage())));
    }
    return table.append("</table>\n").toString();
  }

  private static String format(FaultStatistics.MedianMax millis) {
    return millis.median() < 0 ? "" : millis.median() + " / " + millis.worst();
  }

  private String renderFaults() {
    StringBuilder list = new StringBuilder("<h2>Faults</h2>\n<pre>");
    for (FaultRecord fault : runRecording.faults()) {
      list.append(
          Html.escape(
              String.format(
                  Locale.ROOT,
                  "%8.1f s %s  %s: %s%n",
                  (fault.startNanos() - runRecording.startNanos()) / 1e9,
                  fault.scheduled(),
                  fault.members(),
                  fault.isEffective() ? fault.evidence() : "NO EFFECT")));
    }
    return list.append("</pre>\n").toString();
  }

  private String renderViolations() {
    StringBuilder list = new StringBuilder("<h2>Violations: " + violations.size() + "</h2>\n");
    for (Violation violation : violations.stream().limit(MAX_VIOLATIONS).toList()) {
      list.append("<h3 class='failed'>").append(violation.kind()).append("</h3>\n<p>");
      list.append(Html.escape(violation.detail())).append("</p>\n<pre>");
      ViolationExcerpt.of(runRecording, violation)
          .forEach(line -> list.append(Html.escape(line)).append('\n'));
      list.append("</pre>\n");
    }
    return list.toString();
  }
}
