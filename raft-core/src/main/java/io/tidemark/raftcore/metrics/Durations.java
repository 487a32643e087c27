package io.tidemark.raftcore.metrics;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Histograms of durations by operation and success, each created at its first use. Thread-safe. */
public final class Durations {
  private final Supplier<Buckets> buckets;
  private final Map<String, Buckets> succeeded = new ConcurrentHashMap<>();
  private final Map<String, Buckets> failed = new ConcurrentHashMap<>();

  /**
   * @param buckets creates an empty histogram in seconds
   */
  public Durations(Supplier<Buckets> buckets) {
    this.buckets = buckets;
  }

  /**
   * @param operation one of a fixed set of names, never client input
   */
  public void observe(String operation, boolean success, long nanos) {
    Map<String, Buckets> all = success ? succeeded : failed;
    Buckets known = all.get(operation);
    (known != null ? known : all.computeIfAbsent(operation, unused -> buckets.get()))
        .observe(nanos / 1e9);
  }

  /** Visits the histograms of the successful, or of the failed, operations. */
  public void forEach(boolean success, BiConsumer<String, Buckets> visitor) {
    (success ? succeeded : failed).forEach(visitor);
  }
}
