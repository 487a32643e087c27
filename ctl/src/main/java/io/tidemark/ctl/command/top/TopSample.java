package io.tidemark.ctl.command.top;

import io.tidemark.api.etcdserverpb.StatusResponse;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What one member said of itself at one moment.
 *
 * @param endpoint as the user wrote it
 * @param status null when it didn't answer
 * @param error why it didn't; empty when it did
 * @param metrics its metrics by name, those with labels added up; empty when there is no page
 * @param timestampNanos when, on the clock of {@link System#nanoTime}
 */
record TopSample(
    String endpoint,
    @Nullable StatusResponse status,
    String error,
    Map<String, Double> metrics,
    long timestampNanos) {
  TopSample {
    metrics = Map.copyOf(metrics);
  }

  /** Reads a page in Prometheus's text format. */
  static Map<String, Double> parseMetrics(String text) {
    Map<String, Double> metrics = new HashMap<>();
    text.lines()
        .filter(line -> !line.startsWith("#"))
        .forEach(
            line -> {
              int value = line.lastIndexOf(' ');
              int labels = line.indexOf('{');
              int end = labels < 0 ? value : labels;
              if (end > 0) {
                metrics.merge(
                    line.substring(0, end), parseNumber(line.substring(value + 1)), Double::sum);
              }
            });
    return metrics;
  }

  private static double parseNumber(String text) {
    try {
      return Double.parseDouble(text);
    } catch (NumberFormatException malformed) {
      return 0;
    }
  }

  /** The value of a metric; null when the member doesn't show it. */
  @Nullable Double value(String name) {
    return metrics.get(name);
  }
}
