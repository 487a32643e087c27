package io.tidemark.server.request;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.raftcore.metrics.BucketHistogram;
import io.tidemark.raftcore.metrics.LabeledMetric;

/** Records read latency as {@code etcd_server_range_duration_seconds}. Thread-safe. */
final class RangeDurationMetrics {
  private static final double NANOS_PER_SECOND = 1e9;

  private final BucketHistogram successSeconds;
  private final BucketHistogram failureSeconds;

  RangeDurationMetrics(MetricRegistry registry) {
    LabeledMetric<BucketHistogram> seconds =
        LabeledMetric.getOrRegister(
            registry,
            "etcd_server_range_duration_seconds",
            () -> BucketHistogram.exponential(0.0001, 2, 20),
            "success");
    successSeconds = seconds.labels("true");
    failureSeconds = seconds.labels("false");
  }

  void recordSuccess(long nanos) {
    successSeconds.observe(nanos / NANOS_PER_SECOND);
  }

  void recordFailure(long nanos) {
    failureSeconds.observe(nanos / NANOS_PER_SECOND);
  }
}
