package io.tidemark.tools.report;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Builds an SVG chart of panes that lie below each other and share a time axis. Times are seconds
 * since the start of the run, and colors are CSS colors. Later shapes cover earlier ones.
 */
public final class TimeChart {
  private static final int LEFT_MARGIN = 70;
  private static final int RIGHT_MARGIN = 30;
  private static final int WIDTH = 1100;
  private static final int PANE_HEIGHT = 120;
  private static final int PANE_GAP = 40;

  private final Axis time;
  private final StringBuilder svg = new StringBuilder();

  /**
   * The y coordinate of the last pane's lower edge. The initial value leaves space for the labels
   * above the panes.
   */
  private int bottom = 20;

  /** One line of a plot, with a value for each of the plot's times. */
  public static final class Series {
    private final String color;
    private final double[] values;

    public Series(String color, double[] values) {
      this.color = color;
      this.values = values.clone();
    }
  }

  /** A time interval, in seconds, that is drawn as a colored bar. */
  public record Span(double from, double to, String color, String tooltip) {}

  /** A labeled row of intervals. */
  public record Lane(String label, String color, List<Span> spans) {}

  /** Creates an empty chart for a run of the given length. */
  public TimeChart(double seconds) {
    this.time = Axis.upTo(seconds);
  }

  /** Adds a pane with a value axis and one line per series. */
  public void plot(String title, double[] times, List<Series> series) {
    startPane(title);
    Axis values =
        Axis.upTo(
            series.stream().flatMapToDouble(each -> Arrays.stream(each.values)).max().orElse(0));
    for (int tick = 0; tick <= values.steps(); tick++) {
      int y = bottom - PANE_HEIGHT * tick / values.steps();
      add("<path d='M%d %dh%d' class='grid'/>", LEFT_MARGIN, y, WIDTH);
      label(LEFT_MARGIN - 8, y + 4, "end", values.label(tick));
    }
    for (Series each : series) {
      StringBuilder points = new StringBuilder();
      for (int i = 0; i < times.length; i++) {
        double y = bottom - PANE_HEIGHT * values.fraction(each.values[i]);
        points.append(String.format(Locale.ROOT, "%.0f,%.0f ", x(times[i]), y));
        if (times.length == 1) {
          add("<circle cx='%.0f' cy='%.0f' r='2' fill='%s'/>", x(times[i]), y, each.color);
        }
      }
      add("<polyline points='%s' fill='none' stroke='%s'/>", points.toString().trim(), each.color);
    }
  }

  /** Adds a pane with one row per lane. There must be at least one. */
  public void lanes(String title, List<Lane> lanes) {
    startPane(title);
    int height = PANE_HEIGHT / lanes.size();
    int top = bottom - PANE_HEIGHT;
    for (Lane lane : lanes) {
      add(
          "<text x='8' y='%d' style='fill: %s'>%s</text>",
          top + height / 2, lane.color(), HtmlPage.escape(lane.label()));
      for (Span span : lane.spans()) {
        rectangle(span, top, Integer.toString(height - 3));
      }
      top += height;
    }
  }

  /** Shades an interval across all panes. An empty interval is drawn as a vertical line. */
  public void band(Span span) {
    rectangle(span, 0, "100%");
  }

  /** Writes a label above the panes, in row 0 or 1. */
  public void annotate(double seconds, int row, String text) {
    label(x(seconds), 12 + 12 * row, "start", text);
  }

  String render() {
    return "<svg viewBox='0 0 %s %s'>\n%s</svg>\n"
        .formatted(LEFT_MARGIN + WIDTH + RIGHT_MARGIN, bottom + PANE_GAP, svg);
  }

  private void startPane(String title) {
    int top = bottom + PANE_GAP;
    bottom = top + PANE_HEIGHT;
    add(
        "<text x='%d' y='%d' class='title'>%s</text>",
        LEFT_MARGIN, top - 6, HtmlPage.escape(title));
    for (int tick = 0; tick <= time.steps(); tick++) {
      int x = LEFT_MARGIN + WIDTH * tick / time.steps();
      add("<path d='M%d %dV%d' class='grid'/>", x, top, bottom);
      label(x, bottom + 14, "middle", time.label(tick) + " s");
    }
  }

  private void rectangle(Span span, int top, String height) {
    add(
        "<rect x='%.1f' y='%d' width='%.1f' height='%s' fill='%s'><title>%s</title></rect>",
        x(span.from()),
        top,
        Math.max(2, x(span.to()) - x(span.from())),
        height,
        span.color(),
        HtmlPage.escape(span.tooltip()));
  }

  private void label(double x, int y, String anchor, String text) {
    add("<text x='%.0f' y='%d' text-anchor='%s'>%s</text>", x, y, anchor, HtmlPage.escape(text));
  }

  private double x(double seconds) {
    return LEFT_MARGIN + WIDTH * time.fraction(seconds);
  }

  private void add(String format, Object... values) {
    svg.append(String.format(Locale.ROOT, format, values)).append('\n');
  }

  /** An axis that starts at zero, with a step of 1, 2 or 5 times a power of ten. */
  record Axis(BigDecimal step, int steps) {
    private static final int MAX_STEPS = 6;
    private static final int MIN_EXPONENT = -3;

    /** Returns the axis with the smallest step that covers {@code max}. */
    static Axis upTo(double max) {
      if (!Double.isFinite(max)) {
        throw new IllegalArgumentException("axis maximum is not finite: " + max);
      }
      for (int exponent = MIN_EXPONENT; ; exponent++) {
        for (int digit : List.of(1, 2, 5)) {
          BigDecimal step = BigDecimal.valueOf(digit).scaleByPowerOfTen(exponent);
          double steps = Math.ceil(max / step.doubleValue());
          if (steps <= MAX_STEPS) {
            return new Axis(step, Math.max(1, (int) steps));
          }
        }
      }
    }

    /** Returns the position of a value on the axis, from 0 to 1. */
    double fraction(double value) {
      return value / (steps * step.doubleValue());
    }

    String label(int tick) {
      return step.multiply(BigDecimal.valueOf(tick)).stripTrailingZeros().toPlainString();
    }
  }
}
