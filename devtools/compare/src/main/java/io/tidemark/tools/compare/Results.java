package io.tidemark.tools.compare;

import com.google.gson.GsonBuilder;
import io.tidemark.tools.chaos.MinMedianMax;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/** The values of all runs, which it formats as Markdown tables or as JSON. Not thread-safe. */
final class Results {
  /** The i-th values of the two systems form a pair. Either list may be empty. */
  private record Row(Measure measure, List<Double> etcd, List<Double> tidemark) {
    String medians() {
      return "| %s | %s | %s |"
          .formatted(measure.title(), median(etcd, tidemark), median(tidemark, etcd));
    }

    /** Formats the median of one system, in bold if it is also the better one in most pairs. */
    private String median(List<Double> own, List<Double> other) {
      if (own.isEmpty()) {
        return "-";
      }
      double median = MinMedianMax.of(own).median();
      int sign = measure.higherIsBetter() ? 1 : -1;
      double lead = (median - MinMedianMax.of(other).median()) * sign;
      int pairs = Math.min(own.size(), other.size());
      long wins =
          IntStream.range(0, pairs).filter(i -> (own.get(i) - other.get(i)) * sign > 0).count();
      String number =
          String.format(Locale.ROOT, median < 20 ? "%.1f" : "%,.0f", median).replace(".0", "");
      String text = (number + " " + measure.unit()).strip();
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

  private final Map<Measure, Row> rows = new LinkedHashMap<>();
  private final PrintWriter progress;

  Results(PrintWriter progress) {
    this.progress = progress;
  }

  /** Records the value of one run, and prints it. */
  void add(Measure measure, SystemUnderTest system, double value) {
    Row row = rows.computeIfAbsent(measure, m -> new Row(m, new ArrayList<>(), new ArrayList<>()));
    (system.isEtcd() ? row.etcd : row.tidemark).add(value);
    progress.printf(
        Locale.ROOT,
        "%s: %s: %s: %.2f %s%n",
        measure.table(),
        measure.title(),
        system.name(),
        value,
        measure.unit());
    progress.flush();
  }

  /** Returns all tables, with the medians, and the median and the range of the pairs' ratios. */
  String toMarkdown() {
    Map<String, StringBuilder> tables = new LinkedHashMap<>();
    rows.forEach((measure, row) ->
        tables
            .computeIfAbsent(measure.table(), Results::newTable)
            .append(row.medians())
            .append(row.ratios())
            .append('\n'));
    return String.join("\n", tables.values());
  }

  private static StringBuilder newTable(String heading) {
    return new StringBuilder(
        "| " + heading + " | etcd | Tidemark | Tidemark ÷ etcd | Range |\n|---|---|---|---|---|\n");
  }

  String toJson(String conditions) {
    return new GsonBuilder()
        .disableHtmlEscaping()
        .create()
        .toJson(Map.of("conditions", conditions, "rows", List.copyOf(rows.values())));
  }
}
