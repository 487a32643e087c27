package io.tidemark.raftcore.metrics;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Histograms of durations by operation and success, each created at its first use. Thread-safe. */
public final class OperationHistograms {
  private final Supplier<BucketHistogram> histogramFactory;
  private final Map<String, BucketHistogram> succeeded = new ConcurrentHashMap<>();
  private final Map<String, BucketHistogram> failed = new ConcurrentHashMap<>();

  /**
   * Creates an empty set of histograms.
   *
   * @param histogramFactory creates an empty histogram with bounds in seconds
   */
  public OperationHistograms(Supplier<BucketHistogram> histogramFactory) {
    this.histogramFactory = histogramFactory;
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
            : histograms.computeIfAbsent(operation, unused -> histogramFactory.get()))
        .observe(nanos / 1e9);
  }

  /** Visits the histograms of the successful, or of the failed, operations. */
  public void forEach(boolean success, BiConsumer<String, BucketHistogram> visitor) {
    (success ? succeeded : failed).forEach(visitor);
  }
}
