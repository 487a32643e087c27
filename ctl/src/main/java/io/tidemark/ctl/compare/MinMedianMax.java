package io.tidemark.ctl.compare;

import io.tidemark.ctl.bench.report.ReportJson;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Median, least and greatest of a few figures. All 0 when there is none. */
record MinMedianMax(double median, double min, double max) {
  /** The median of an even number of figures is the mean of the two in the middle. */
  static MinMedianMax of(List<Double> values) {
    if (values.isEmpty()) {
      return new MinMedianMax(0, 0, 0);
    }
    List<Double> sorted = values.stream().sorted().toList();
    int half = sorted.size() / 2;
    double median =
        sorted.size() % 2 == 1 ? sorted.get(half) : (sorted.get(half - 1) + sorted.get(half)) / 2;
    return new MinMedianMax(median, sorted.get(0), sorted.get(sorted.size() - 1));
  }

  /**
   * The spread of {@code numerators.get(i) / denominators.get(i)}; a pair with nothing to divide by
   * is left out, and so is a figure without a partner.
   */
  static MinMedianMax ofRatios(List<Double> numerators, List<Double> denominators) {
    List<Double> ratios = new ArrayList<>();
    for (int i = 0; i < Math.min(numerators.size(), denominators.size()); i++) {
      if (denominators.get(i) > 0) {
        ratios.add(numerators.get(i) / denominators.get(i));
      }
    }
    return of(ratios);
  }

  Map<String, Object> toJson() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("median", ReportJson.round(median, 4));
    json.put("min", ReportJson.round(min, 4));
    json.put("max", ReportJson.round(max, 4));
    return json;
  }

  /** For the table: median and, in brackets, both ends. */
  String toText() {
    return String.format(Locale.ROOT, "%.2f (%.2f-%.2f)", median, min, max);
  }
}
