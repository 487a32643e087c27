package io.tidemark.common.metrics;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;

/**
 * Histograms of durations by operation and success. Caches the series of a {@link LabeledMetric},
 * so that recording does not allocate. Thread-safe.
 */
public final class OperationHistograms {
  private final BiFunction<String, String, BucketHistogram> series;
  private final Map<String, BucketHistogram> succeeded = new ConcurrentHashMap<>();
  private final Map<String, BucketHistogram> failed = new ConcurrentHashMap<>();

  /**
   * Creates an empty set of histograms.
   *
   * @param series returns the histogram, in seconds, for an operation and {@code "true"} or {@code
   *     "false"}
   */
  public OperationHistograms(BiFunction<String, String, BucketHistogram> series) {
    this.series = series;
  }

  /**
   * Records the duration of an operation.
   *
   * @param operation one of a fixed set of names, never client input
   */
  public void observe(String operation, boolean success, long nanos) {
    Map<String, BucketHistogram> histograms = success ? succeeded : failed;
    BucketHistogram histogram = histograms.get(operation);
    (histogram != null
            ? histogram
            : histograms.computeIfAbsent(
                operation, unused -> series.apply(operation, Boolean.toString(success))))
        .observe(nanos / 1e9);
  }
}
