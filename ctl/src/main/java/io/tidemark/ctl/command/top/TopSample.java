package io.tidemark.ctl.command.top;

import io.tidemark.api.etcdserverpb.StatusResponse;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One member's status and metrics at one point in time.
 *
 * @param endpoint the endpoint as the user wrote it
 * @param status the Status response, or null if the RPC failed
 * @param error the reason for the failure; empty on success
 * @param metrics metric values by name, summed over labels; empty if {@code /metrics} is
 *     unavailable
 * @param timestampNanos the {@link System#nanoTime} of the sample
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

  /** Parses the Prometheus text exposition format. */
  static Map<String, Double> parseMetrics(String text) {
    Map<String, Double> metrics = new HashMap<>();
    text.lines()
        .filter(line -> !line.startsWith("#"))
        .forEach(line -> {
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

  /** Returns the value of a metric, or null if the member does not export it. */
  @Nullable Double value(String name) {
    return metrics.get(name);
  }
}
