package io.tidemark.tools.chaos.report;

import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.load.LeaderPoller;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import io.tidemark.tools.report.HtmlPage;
import io.tidemark.tools.report.MinMedianMax;
import io.tidemark.tools.report.TimeChart;
import io.tidemark.tools.report.TimeChart.Lane;
import io.tidemark.tools.report.TimeChart.Series;
import io.tidemark.tools.report.TimeChart.Span;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Renders a chaos run as a self-contained HTML page with a timeline chart, fault statistics and the
 * violations.
 */
public final class HtmlReport {
  private static final int MAX_VIOLATIONS = 20;
  private static final long MAX_LEADER_SAMPLE_GAP_NANOS = 1_500_000_000L;
  private static final long LEADER_SAMPLE_NANOS = 250_000_000L;

  private static final String GREEN = "#1b7f4b";
  private static final String BLUE = "#2b6cb0";
  private static final String ORANGE = "#c05621";
  private static final String PINK = "#b83280";
  private static final String RED = "#c53030";
  private static final String GRAY = "#ddd";
  private static final String TRANSLUCENT_RED = "#c5303029";
  private static final String TRANSLUCENT_ORANGE = "#dd6b201f";
  private static final String TRANSLUCENT_PURPLE = "#6b46c166";
  private static final List<String> MEMBER_COLORS =
      List.of(BLUE, GREEN, ORANGE, "#6b46c1", "#b7791f");

  private final RunRecording run;
  private final RunTimeline timeline;
  private final TimeChart chart;
  private final HtmlPage page;

  private HtmlReport(RunRecording run) {
    this.run = run;
    this.timeline = new RunTimeline(run);
    this.chart = new TimeChart(timeline.lengthSeconds());
    this.page = new HtmlPage("Chaos, seed " + run.seed() + ", " + run.members() + " members");
  }

  /**
   * Returns the HTML page.
   *
   * @param summary a one-line summary that starts with {@code PASSED} or {@code FAILED}
   */
  public static String of(RunRecording run, List<Violation> violations, String summary) {
    return new HtmlReport(run).render(violations, summary);
  }

  private String render(List<Violation> violations, String summary) {
    List<Violation> shown = violations.stream().limit(MAX_VIOLATIONS).toList();
    page.element("p", summary, summary.startsWith("PASSED") ? GREEN : RED);
    run.faults().forEach(this::drawFault);
    drawPanes();
    shown.forEach(this::drawViolation);
    page.chart(chart);
    addFaultStatistics();
    page.element("h2", "Faults");
    page.element(
        "pre", run.faults().stream().map(this::describe).collect(Collectors.joining("\n")));
    page.element("h2", "Violations: " + violations.size());
    for (Violation violation : shown) {
      page.element("h3", violation.kind().name(), RED);
      page.element("p", violation.detail());
      page.element("pre", String.join("\n", ViolationExcerpt.of(run, violation)));
    }
    return page.render();
  }

  private void drawFault(FaultRecord fault) {
    String kind = fault.scheduled().kind().flagName();
    String name = kind + " " + fault.members();
    String color = fault.isEffective() ? TRANSLUCENT_RED : TRANSLUCENT_PURPLE;
    long ready = fault.readyNanos() == 0 ? run.endNanos() : fault.readyNanos();
    chart.band(
        span(fault.startNanos(), fault.healedNanos(), color, name + ": " + fault.evidence()));
    chart.band(span(fault.healedNanos(), ready, TRANSLUCENT_ORANGE, name + " healed, recovering"));
    chart.annotate(timeline.seconds(fault.startNanos()), fault.scheduled().number() % 2, kind);
  }

  private void drawPanes() {
    double[] times = timeline.bucketMidpoints();
    chart.plot(
        "operations per second: writes (green), reads (blue), indeterminate (orange), rejected (pink)",
        times,
        List.of(
            new Series(GREEN, timeline.rate(RunTimeline.Kind.CHANGED)),
            new Series(BLUE, timeline.rate(RunTimeline.Kind.READ)),
            new Series(ORANGE, timeline.rate(RunTimeline.Kind.UNKNOWN)),
            new Series(PINK, timeline.rate(RunTimeline.Kind.REJECTED))));
    chart.plot(
        "latency, ms: p50 (green), p99 (red)",
        times,
        List.of(new Series(RED, timeline.latency(0.99)), new Series(GREEN, timeline.latency(0.5))));
    chart.lanes(
        "leader as reported by each member (color)",
        IntStream.range(0, run.members()).mapToObj(this::leaderLane).toList());
    chart.plot(
        "maximum watch lag per member, from write acknowledgement to event, ms",
        times,
        IntStream.range(0, run.members())
            .mapToObj(member -> new Series(MEMBER_COLORS.get(member), timeline.watchLag(member)))
            .toList());
  }

  /**
   * Returns the chart row that shows which leader a member reported over time. A new interval
   * starts when the leader changes or samples are missing.
   */
  private Lane leaderLane(int member) {
    List<LeaderPoller.Sample> samples =
        run.leaderSamples().stream()
            .filter(sample -> sample.member() == member)
            .sorted(Comparator.comparingLong(LeaderPoller.Sample::nanos))
            .toList();
    List<Span> spans = new ArrayList<>();
    int first = 0;
    for (int next = 1; next <= samples.size(); next++) {
      LeaderPoller.Sample last = samples.get(next - 1);
      if (next == samples.size()
          || samples.get(next).leader() != last.leader()
          || samples.get(next).nanos() - last.nanos() >= MAX_LEADER_SAMPLE_GAP_NANOS) {
        spans.add(leaderSpan(samples.get(first), last));
        first = next;
      }
    }
    return new Lane("m" + member, MEMBER_COLORS.get(member), spans);
  }

  private Span leaderSpan(LeaderPoller.Sample first, LeaderPoller.Sample last) {
    Optional<Integer> leader =
        run.leaderSamples().stream()
            .filter(sample -> sample.memberId() == first.leader())
            .findFirst()
            .map(LeaderPoller.Sample::member);
    return span(
        first.nanos(),
        last.nanos() + LEADER_SAMPLE_NANOS,
        leader.map(MEMBER_COLORS::get).orElse(GRAY),
        "term " + first.term() + ": " + leader.map(index -> "m" + index).orElse("no leader"));
  }

  private void drawViolation(Violation violation) {
    String tooltip = violation.kind() + " at revision " + violation.revision();
    ViolationExcerpt.timestamp(run, violation)
        .ifPresent(nanos -> chart.band(span(nanos, nanos, "red", tooltip)));
  }

  private Span span(long fromNanos, long toNanos, String color, String tooltip) {
    return new Span(timeline.seconds(fromNanos), timeline.seconds(toNanos), color, tooltip);
  }

  private void addFaultStatistics() {
    page.element("h2", "Fault impact");
    page.element(
        "p",
        "Median / maximum in milliseconds. Failover: time until another member became leader."
            + " Recovery: time from healing until all members were serving. Write outage: longest"
            + " interval without an acknowledged write.");
    page.table(
        List.of("fault", "count", "failover", "recovery", "write outage"),
        FaultStatistics.of(run).stream()
            .map(
                row ->
                    List.<Object>of(
                        row.kind().flagName(),
                        row.count(),
                        format(row.failoverMillis()),
                        format(row.recoveryMillis()),
                        format(row.writeOutageMillis())))
            .toList());
  }

  private static String format(@Nullable MinMedianMax millis) {
    return millis == null ? "" : Math.round(millis.median()) + " / " + Math.round(millis.max());
  }

  private String describe(FaultRecord fault) {
    return String.format(
        Locale.ROOT,
        "%8.1f s %s  %s: %s",
        timeline.seconds(fault.startNanos()),
        fault.scheduled(),
        fault.members(),
        fault.isEffective() ? fault.evidence() : "NO EFFECT");
  }
}
