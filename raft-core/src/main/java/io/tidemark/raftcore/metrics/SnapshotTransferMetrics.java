package io.tidemark.raftcore.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.common.metrics.LabeledMetric;

/** Metrics of the snapshots sent to, or received from, one peer. Thread-safe. */
public final class SnapshotTransferMetrics {
  private final Counter inFlight;
  private final Counter successes;
  private final Counter failures;
  private final BucketHistogram seconds;

  /** Registers the series of one peer in the families whose names start with {@code prefix}. */
  SnapshotTransferMetrics(MetricRegistry registry, String prefix, String label, String peerId) {
    inFlight = LabeledMetric.counters(registry, prefix + "_inflights_total", label).labels(peerId);
    successes = LabeledMetric.counters(registry, prefix + "_success", label).labels(peerId);
    failures = LabeledMetric.counters(registry, prefix + "_failures", label).labels(peerId);
    seconds =
        LabeledMetric.getOrRegister(
                registry,
                prefix + "_total_duration_seconds",
                () -> BucketHistogram.exponential(0.1, 2, 10),
                label)
            .labels(peerId);
  }

  /** Records the start of a transfer. Must be followed by {@link #recordFinished}. */
  public void recordStarted() {
    inFlight.inc();
  }

  /**
   * Records the end of a transfer that took {@code nanos}. As in etcd, only successful transfers
   * are timed.
   */
  public void recordFinished(boolean success, long nanos) {
    if (success) {
      seconds.observe(nanos / 1e9);
    }
    (success ? successes : failures).inc();
    inFlight.dec();
  }
}
