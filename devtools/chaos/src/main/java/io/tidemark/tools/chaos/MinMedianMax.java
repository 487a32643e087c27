package io.tidemark.tools.chaos;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The median, minimum and maximum of a sample. All are 0 for an empty sample. */
public record MinMedianMax(double median, double min, double max) {
  /**
   * Computes the statistics. For an even count, the median is the mean of the two middle values.
   */
  public static MinMedianMax of(List<Double> values) {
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
   * Computes the statistics of {@code numerators.get(i) / denominators.get(i)}. Skips unpaired
   * values and pairs whose denominator is not positive.
   */
  public static MinMedianMax ofRatios(List<Double> numerators, List<Double> denominators) {
    List<Double> ratios = new ArrayList<>();
    for (int i = 0; i < Math.min(numerators.size(), denominators.size()); i++) {
      if (denominators.get(i) > 0) {
        ratios.add(numerators.get(i) / denominators.get(i));
      }
    }
    return of(ratios);
  }

  /** Formats the statistics as {@code median (min-max)}. */
  public String toText() {
    return String.format(Locale.ROOT, "%.2f (%.2f-%.2f)", median, min, max);
  }
}
