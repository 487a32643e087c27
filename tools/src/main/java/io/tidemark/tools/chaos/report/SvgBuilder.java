package io.tidemark.tools.chaos.report;

import java.util.Locale;

/** Builds an SVG chart whose horizontal axis is time. */
final class SvgBuilder {
  static final int WIDTH = 1200;
  static final int LEFT_MARGIN = 70;
  private static final int RIGHT_MARGIN = 10;

  private final StringBuilder out = new StringBuilder();

  static double x(double fraction) {
    return LEFT_MARGIN + fraction * (WIDTH - LEFT_MARGIN - RIGHT_MARGIN);
  }

  SvgBuilder rectangle(double from, double to, int top, int height, String style, String title) {
    double width = Math.max(1, x(to) - x(from));
    return add(
        "<rect x='%.1f' y='%d' width='%.1f' height='%d' class='%s'><title>%s</title></rect>",
        x(from), top, width, height, style, Html.escape(title));
  }

  SvgBuilder text(double x, int y, String style, String text) {
    return add("<text x='%.1f' y='%d' class='%s'>%s</text>", x, y, style, Html.escape(text));
  }

  SvgBuilder line(double fraction, int top, int bottom, String style, String title) {
    return add(
        "<line x1='%.1f' x2='%.1f' y1='%d' y2='%d' class='%s'><title>%s</title></line>",
        x(fraction), x(fraction), top, bottom, style, Html.escape(title));
  }

  /** Draws a line with one value per time bucket, scaled so that {@code max} is at the top. */
  SvgBuilder curve(double[] values, double max, int top, int height, String style) {
    StringBuilder points = new StringBuilder();
    for (int i = 0; i < values.length; i++) {
      double y = top + height - (max == 0 ? 0 : values[i] / max * height);
      points.append(String.format(Locale.ROOT, "%.1f,%.1f ", x((i + 0.5) / values.length), y));
    }
    return add("<polyline points='%s' class='%s'/>", points.toString().trim(), style);
  }

  private SvgBuilder add(String format, Object... values) {
    out.append(String.format(Locale.ROOT, format, values)).append('\n');
    return this;
  }

  String build(int height) {
    return "<svg viewBox='0 0 "
        + WIDTH
        + " "
        + height
        + "' xmlns='http://www.w3.org/2000/svg'>\n"
        + out
        + "</svg>\n";
  }
}
