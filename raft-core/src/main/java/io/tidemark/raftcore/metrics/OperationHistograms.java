package io.tidemark.raftcore.metrics;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Histograms of durations by operation and success, each created at its first use. Thread-safe. */
public final class OperationHistograms {
  private final Supplier<BucketHistogram> buckets;
  private final Map<String, BucketHistogram> succeeded = new ConcurrentHashMap<>();
  private final Map<String, BucketHistogram> failed = new ConcurrentHashMap<>();

  /**
   * @param buckets creates an empty histogram in seconds
   */
  public OperationHistograms(Supplier<BucketHistogram> buckets) {
    this.buckets = buckets;
  }

  /**
   * @param operation one of a fixed set of names, never client input
   */
  public void observe(String operation, boolean success, long nanos) {
    Map<String, BucketHistogram> all = success ? succeeded : failed;
    BucketHistogram known = all.get(operation);
    (known != null ? known : all.computeIfAbsent(operation, unused -> buckets.get()))
        .observe(nanos / 1e9);
  }

  /** Visits the histograms of the successful, or of the failed, operations. */
  public void forEach(boolean success, BiConsumer<String, BucketHistogram> visitor) {
    (success ? succeeded : failed).forEach(visitor);
  }
}
