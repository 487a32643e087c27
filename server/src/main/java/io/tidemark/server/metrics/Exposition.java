package io.tidemark.server.metrics;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Writes metric families in Prometheus's text format 0.0.4, with numbers spelled as in etcd. Not
 * thread-safe.
 *
 * <p>The writer of Prometheus's Java client prints 1 as {@code 1.0} and 0.0001 as {@code 1.0E-4},
 * which breaks scripts that match whole lines and queries that select a bucket by {@code le}. It
 * also appends {@code _total} to the name of every counter, and validates each label of each series
 * again on every scrape.
 */
final class Exposition {
  private final Map<String, Family> families = new TreeMap<>();

  /** Most histograms have the same bounds as many others. */
  private final Map<Double, String> boundTexts = new HashMap<>();

  /** The label names of some series, which are printed in alphabetical order. */
  static final class LabelNames {
    private final String[] sorted;
    private final int[] positions;

    LabelNames(List<String> names) {
      sorted = names.toArray(String[]::new);
      Arrays.sort(sorted);
      positions = new int[sorted.length];
      Arrays.setAll(positions, i -> names.indexOf(sorted[i]));
    }

    /** Returns the labels of one series, without braces. */
    String format(List<String> values) {
      StringBuilder out = new StringBuilder(sorted.length * 32);
      for (int i = 0; i < sorted.length; i++) {
        out.append(i == 0 ? "" : ",").append(sorted[i]).append("=\"");
        out.append(escape(values.get(positions[i])).replace("\"", "\\\"")).append('"');
      }
      return out.toString();
    }
  }

  /** The series of one name. Their labels come from {@link LabelNames#format}. */
  final class Family {
    private final String name;
    private final MetricDescription description;

    /** The lines of each series. */
    private final List<String> series = new ArrayList<>();

    private Family(String name, MetricDescription description) {
      this.name = name;
      this.description = description;
    }

    void addValue(String labels, double value) {
      series.add(line("", labels, value));
    }

    /** Adds a histogram from the non-cumulative count of each bucket. */
    void addHistogram(String labels, double[] bounds, long[] counts, double sum) {
      StringBuilder lines = new StringBuilder();
      String start = name + "_bucket{" + labels + (labels.isEmpty() ? "le=\"" : ",le=\"");
      long total = 0;
      for (int i = 0; i < bounds.length; i++) {
        total += counts[i];
        lines.append(start).append(boundTexts.computeIfAbsent(bounds[i], Exposition::number));
        lines.append("\"} ").append(total).append('\n');
      }
      lines.append(line("_count", labels, (double) total)).append(line("_sum", labels, sum));
      series.add(lines.toString());
    }

    /**
     * Adds a summary.
     *
     * @param values the value at each quantile
     * @param sum NaN if it is unknown
     */
    void addSummary(String labels, Map<Double, Double> values, long count, double sum) {
      StringBuilder lines = new StringBuilder();
      String start = labels + (labels.isEmpty() ? "quantile=\"" : ",quantile=\"");
      values.forEach(
          (quantile, value) -> lines.append(line("", start + number(quantile) + '"', value)));
      lines.append(line("_count", labels, (double) count));
      if (!Double.isNaN(sum)) {
        lines.append(line("_sum", labels, sum));
      }
      series.add(lines.toString());
    }

    private String line(String suffix, String labels, double value) {
      return labels.isEmpty()
          ? name + suffix + ' ' + number(value) + '\n'
          : name + suffix + '{' + labels + "} " + number(value) + '\n';
    }

    private void appendTo(StringBuilder out) {
      if (!description.help().isEmpty()) {
        out.append("# HELP ").append(name).append(' ').append(escape(description.help()));
        out.append('\n');
      }
      out.append("# TYPE ").append(name).append(' ').append(description.type()).append('\n');
      series.sort(null);
      series.forEach(out::append);
    }
  }

  /** Returns the family with this name, which is printed only if it gets a series. */
  Family family(String name, MetricDescription description) {
    return families.computeIfAbsent(name, _ -> new Family(name, description));
  }

  String toText() {
    StringBuilder out = new StringBuilder();
    for (Family family : families.values()) {
      if (!family.series.isEmpty()) {
        family.appendTo(out);
      }
    }
    return out.toString();
  }

  private static String escape(String text) {
    return text.replace("\\", "\\\\").replace("\n", "\\n");
  }

  private static String number(double value) {
    if (Double.isNaN(value)) {
      return "NaN";
    }
    if (Double.isInfinite(value)) {
      return value > 0 ? "+Inf" : "-Inf";
    }
    return Math.abs(value) < 0x1p53 && value == Math.rint(value)
        ? Long.toString((long) value)
        : BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
  }
}
