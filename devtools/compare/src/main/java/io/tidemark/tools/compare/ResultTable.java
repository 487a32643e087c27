package io.tidemark.tools.compare;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.tidemark.tools.chaos.MinMedianMax;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/** A Markdown table with one measure in each row, and one figure in each cell. Not thread-safe. */
final class ResultTable {
  /** The result of one run on one of the two systems. */
  interface Run {
    boolean isEtcd();
  }

  /** The i-th values of the two systems form a pair. Either list may be empty. */
  private record Row(
      String title, String unit, List<Double> etcd, List<Double> tidemark, boolean higherIsBetter) {

    String medians() {
      return "| %s | %s | %s |".formatted(title, median(etcd, tidemark), median(tidemark, etcd));
    }

    /** Formats the median of one system, in bold if it is also the better one in most pairs. */
    private String median(List<Double> own, List<Double> other) {
      if (own.isEmpty()) {
        return "-";
      }
      double median = MinMedianMax.of(own).median();
      int sign = higherIsBetter ? 1 : -1;
      double lead = (median - MinMedianMax.of(other).median()) * sign;
      int pairs = Math.min(own.size(), other.size());
      long wins =
          IntStream.range(0, pairs).filter(i -> (own.get(i) - other.get(i)) * sign > 0).count();
      String number =
          String.format(Locale.ROOT, median < 20 ? "%.1f" : "%,.0f", median).replace(".0", "");
      String text = (number + " " + unit).strip();
      return lead > 0 && 2 * wins > pairs ? "**" + text + "**" : text;
    }

    String ratios() {
      MinMedianMax ratio = MinMedianMax.ofRatios(tidemark, etcd);
      return ratio.max() == 0
          ? " - | - |"
          : String.format(
              Locale.ROOT, " %.2f | %.2f to %.2f |", ratio.median(), ratio.min(), ratio.max());
    }
  }

  private final String heading;
  private final List<Row> rows = new ArrayList<>();

  ResultTable(String heading) {
    this.heading = heading;
  }

  /** Adds a measure of which less is better, such as a time. */
  @CanIgnoreReturnValue
  <T extends Run> ResultTable addCost(
      String title, String unit, List<T> runs, ToDoubleFunction<T> value) {
    rows.add(new Row(title, unit, values(runs, true, value), values(runs, false, value), false));
    return this;
  }

  private static <T extends Run> List<Double> values(
      List<T> runs, boolean ofEtcd, ToDoubleFunction<T> value) {
    return runs.stream().filter(run -> run.isEtcd() == ofEtcd).map(value::applyAsDouble).toList();
  }

  /** Adds the operations per second of a case. */
  @CanIgnoreReturnValue
  ResultTable addThroughput(String title, BenchCaseResult result) {
    return add(title, "", result, "operations_per_second", true);
  }

  /** Adds the CPU time that all members together spent on one operation of a case. */
  @CanIgnoreReturnValue
  ResultTable addCpuTime(String title, BenchCaseResult result) {
    return add(title, "µs", result, "cpu_seconds_per_million", false);
  }

  private ResultTable add(
      String title, String unit, BenchCaseResult result, String metric, boolean higherIsBetter) {
    rows.add(
        new Row(
            title + result.errorRemark(),
            unit,
            BenchCaseResult.values(result.etcd(), metric),
            BenchCaseResult.values(result.tidemark(), metric),
            higherIsBetter));
    return this;
  }

  /** Returns the table of the medians. */
  String toMarkdown() {
    StringBuilder table =
        new StringBuilder("| " + heading + " | etcd | Tidemark |\n|---|---|---|\n");
    rows.forEach(row -> table.append(row.medians()).append('\n'));
    return table.toString();
  }

  /** Returns the table with the median and the range of the pairs' ratios as well. */
  String toMarkdownWithRatios() {
    StringBuilder table =
        new StringBuilder(
            "| "
                + heading
                + " | etcd | Tidemark | Tidemark ÷ etcd | Range |\n|---|---|---|---|---|\n");
    rows.forEach(row -> table.append(row.medians()).append(row.ratios()).append('\n'));
    return table.toString();
  }
}
