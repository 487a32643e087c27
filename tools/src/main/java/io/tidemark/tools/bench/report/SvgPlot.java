package io.tidemark.tools.bench.report;

import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** Plots one metric over the time of a run as SVG, with a point at the end of each interval. */
final class SvgPlot {
  private static final int WIDTH = 640;
  private static final int HEIGHT = 160;

  /** The plot area plus margins for the axis labels. */
  private static final String VIEW_BOX = "-64 -12 728 212";

  private SvgPlot() {}

  /** Returns a heading and the plot as HTML. {@code title} is not escaped. */
  static String render(
      String title,
      List<BenchReport.Interval> series,
      ToDoubleFunction<BenchReport.Interval> metric) {
    Axis time = Axis.upTo(series.stream().mapToDouble(BenchReport.Interval::seconds).sum());
    Axis values = Axis.upTo(series.stream().mapToDouble(metric).max().orElse(0));
    StringBuilder svg = new StringBuilder();
    svg.append(format("<h2>%s</h2>\n<svg viewBox=\"%s\">\n", title, VIEW_BOX));
    appendGrid(time, values, svg);
    StringBuilder points = new StringBuilder();
    double seconds = 0;
    for (BenchReport.Interval interval : series) {
      seconds += interval.seconds();
      double x = WIDTH * time.fraction(seconds);
      double y = HEIGHT * (1 - values.fraction(metric.applyAsDouble(interval)));
      points.append(format("%.0f,%.0f ", x, y));
      svg.append(format("<circle cx=\"%.0f\" cy=\"%.0f\" r=\"2\"/>", x, y));
    }
    return svg.append(format("\n<polyline points=\"%s\"/></svg>\n", points)).toString();
  }

  private static void appendGrid(Axis time, Axis values, StringBuilder svg) {
    for (int tick = 0; tick <= values.steps(); tick++) {
      int y = HEIGHT - HEIGHT * tick / values.steps();
      svg.append(format("<line x1=\"0\" y1=\"%d\" x2=\"%d\" y2=\"%d\"/>", y, WIDTH, y));
      svg.append(label(-8, y + 4, "end", values.label(tick)));
    }
    for (int tick = 0; tick <= time.steps(); tick++) {
      int x = WIDTH * tick / time.steps();
      svg.append(format("<line x1=\"%d\" y1=\"0\" x2=\"%d\" y2=\"%d\"/>", x, x, HEIGHT));
      svg.append(label(x, HEIGHT + 18, "middle", time.label(tick)));
    }
    svg.append(label(WIDTH / 2, HEIGHT + 36, "middle", "seconds"));
  }

  private static String label(int x, int y, String anchor, String content) {
    return format("<text x=\"%d\" y=\"%d\" text-anchor=\"%s\">%s</text>\n", x, y, anchor, content);
  }

  private static String format(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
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
