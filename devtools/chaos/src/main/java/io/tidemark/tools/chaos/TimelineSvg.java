package io.tidemark.tools.chaos;

import static io.tidemark.tools.chaos.ChaosResult.format;
import static io.tidemark.tools.chaos.ChaosResult.seconds;

import io.tidemark.api.mvccpb.Event;
import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.load.MetricsPoller.Sample;
import io.tidemark.tools.chaos.load.WatchRecording;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ObjLongConsumer;

/** Draws a chaos run over time. The picture has its own background, so that it suits any page. */
final class TimelineSvg {
  private static final int LEFT = 110;
  private static final int WIDTH = 860;
  private static final int COLUMNS = WIDTH / 2;
  private static final int TOP = 140;
  private static final int PANEL = 165;
  private static final int DECADE = 20;

  private static final String HEAD =
      """
      <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1000 %1$d" font-family="sans-serif" font-size="13" fill="#1f2328">
      <title>Leaders, faults, write latency and watch lag in a chaos run</title>
      <style>.title{font-weight:bold}.axis{fill:#59636e;font-size:11px;text-anchor:end}.grid{fill:#d1d9e0}
      .fault{fill:#cf222e;opacity:.1}.action{fill:#a40e26}.leader{fill:#0550ae}.follower{fill:#b6d7f5}
      .down{fill:#1f2328}.synced{fill:#8fd19e}.unsynced{fill:#d95f02}.bars{fill:none;stroke:#768390;stroke-width:2}</style>
      <rect width="1000" height="%1$d" rx="8" fill="#fff"/>
      """;

  private final StringBuilder svg = new StringBuilder();
  private final ChaosResult result;
  private final RunRecording run;
  private final List<KvOperation> writes;
  private final long spanNanos;

  private TimelineSvg(ChaosResult result) {
    this.result = result;
    this.run = result.recording();
    this.writes = result.writes();
    this.spanNanos =
        (writes.isEmpty() ? run.endNanos() : writes.get(writes.size() - 1).endNanos())
            - run.startNanos();
  }

  static String of(ChaosResult result) {
    return new TimelineSvg(result).draw();
  }

  private String draw() {
    int bottom = TOP + PANEL * (run.members() + 1) - 50;
    svg.append(format(HEAD, bottom + 30));
    text(
        "title",
        16,
        24,
        format("Chaos run with seed %d: %s", run.seed(), result.passed() ? "passed" : "FAILED"));
    int left = 470;
    for (String state : List.of("leader", "follower", "down", "synced", "unsynced")) {
      rect(state, left, 14, left + 14, 12);
      text("", left + 20, 24, state);
      left += 105;
    }
    for (FaultRecord fault : run.faults()) {
      int y = 50 + (fault.scheduled().number() - 1) % 3 * 30;
      double x = x(fault.startNanos());
      rect("fault", x, y - 13, x(fault.healedNanos()), bottom - y + 13);
      // The labels of a long run would overlap.
      if (run.faults().size() <= 10) {
        text("action", Math.min(x + 3, 835), y, fault.action());
        text(
            "",
            Math.min(x + 3, 835),
            y + 14,
            "no writes for " + seconds(ChaosResult.outageNanos(fault, writes)));
      }
    }
    long step = 10 * (1 + spanNanos / 150_000_000_000L);
    for (long second = 0; second * 1e9 <= spanNanos; second += step) {
      text("axis", x(run.startNanos() + second * 1_000_000_000) + 10, bottom + 18, second + " s");
    }
    long[] latency = new long[COLUMNS + 1];
    for (KvOperation write : writes) {
      int column = column(write.endNanos());
      latency[column] = Math.max(latency[column], write.endNanos() - write.startNanos());
    }
    bars(TOP + 10, "Latency of the slowest acknowledged write", latency);
    Map<Long, Long> firstSeen = new HashMap<>();
    for (int member = 0; member < run.members(); member++) {
      deliveries(
          member,
          (event, nanos) -> firstSeen.merge(event.getKv().getModRevision(), nanos, Math::min));
    }
    for (int member = 0; member < run.members(); member++) {
      drawMember(member, TOP + PANEL * (member + 1) - 25, firstSeen);
    }
    return svg + "</svg>\n";
  }

  private void drawMember(int member, int y, Map<Long, Long> firstSeen) {
    long[] lag = new long[COLUMNS + 1];
    deliveries(
        member,
        (event, nanos) -> {
          long first = firstSeen.getOrDefault(event.getKv().getModRevision(), nanos);
          for (int column = column(first); column <= column(nanos); column++) {
            long columnEnd = run.startNanos() + spanNanos * (column + 1) / COLUMNS;
            lag[column] = Math.max(lag[column], Math.min(nanos, columnEnd) - first);
          }
        });
    bars(y, "Watch lag of m" + member + " behind the fastest member", lag);
    text("axis", LEFT - 6, y + 115, "role");
    text("axis", LEFT - 6, y + 134, "watchers");
    List<Sample> samples = result.samples(member);
    for (int from = 0, to = 1; to < samples.size(); to++) {
      Sample first = samples.get(from);
      Sample next = samples.get(to);
      if (!next.role().equals(first.role())
          || next.unsynced() != first.unsynced()
          || to == samples.size() - 1) {
        drawState(first, next.nanos(), y);
        from = to;
      }
    }
    // A short label fits even when there are several. The summary says how long each restore took.
    for (ChaosResult.Restore restore : result.restores(member)) {
      double x = x(restore.nanos());
      rect("unsynced", x - 0.5, y + 4, x + 0.5, 118);
      text("unsynced", Math.min(x + 4, 875), y + 14, "snapshot restored");
    }
  }

  private void drawState(Sample sample, long endNanos, int y) {
    double left = x(sample.nanos());
    double right = x(endNanos) + 0.5;
    rect(sample.role(), left, y + 106, right, 11);
    long watchers = sample.synced() + sample.unsynced();
    if (watchers > 0) {
      rect("synced", left, y + 121, right, 18);
    }
    if (sample.unsynced() > 0) {
      // Extend it to the left, where no later state covers it, so that a short one stays visible.
      rect(
          "unsynced",
          Math.min(left, right - 3),
          y + 121,
          right,
          18.0 * sample.unsynced() / watchers);
    }
  }

  /** Passes each event of a member's watch on all keys, with the time of its arrival. */
  private void deliveries(int member, ObjLongConsumer<Event> action) {
    run.watchRecordings().stream()
        .filter(w -> w.member() == member && w.purpose() == WatchRecording.Purpose.EVENT_LOG)
        .flatMap(watch -> watch.timedResponses().stream())
        .forEach(r -> r.response().getEventsList().forEach(e -> action.accept(e, r.nanos())));
  }

  /** Draws a duration for each column, on a logarithmic scale from 1 ms to 30 s. */
  private void bars(int y, String title, long[] nanos) {
    text("title", LEFT, y, title);
    int base = y + 98;
    List<String> labels = List.of("1 ms", "10 ms", "100 ms", "1 s", "10 s");
    for (int i = 0; i < labels.size(); i++) {
      rect("grid", LEFT, base - i * DECADE, LEFT + WIDTH, 1);
      text("axis", LEFT - 6, base - i * DECADE + 4, labels.get(i));
    }
    svg.append("<path class=\"bars\" d=\"");
    for (int column = 0; column < COLUMNS; column++) {
      if (nanos[column] > 1e6) {
        svg.append(
            format(
                "M%d %dv-%.0f",
                LEFT + 2 * column + 1,
                base,
                DECADE * Math.min(4.5, Math.log10(nanos[column] / 1e6))));
      }
    }
    svg.append("\"/>\n");
  }

  private double x(long nanos) {
    return LEFT + WIDTH * Math.max(0, Math.min(1, (nanos - run.startNanos()) / (double) spanNanos));
  }

  private int column(long nanos) {
    return (int) (x(nanos) - LEFT) / 2;
  }

  private void rect(String style, double left, double top, double right, double height) {
    svg.append(
        format(
            "<path class=\"%s\" d=\"M%.1f %.1fH%.1fv%.1fH%2$.1fz\"/>\n",
            style, left, top, right, height));
  }

  private void text(String style, double x, int y, String text) {
    svg.append(format("<text class=\"%s\" x=\"%.0f\" y=\"%d\">%s</text>\n", style, x, y, text));
  }
}
