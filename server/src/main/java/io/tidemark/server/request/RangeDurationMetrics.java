package io.tidemark.server.request;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.raftcore.metrics.BucketHistogram;

/** Records read latency as {@code etcd_server_range_duration_seconds}. Thread-safe. */
final class RangeDurationMetrics {
  private static final double NANOS_PER_SECOND = 1e9;

  private final BucketHistogram successSeconds = BucketHistogram.exponential(0.0001, 2, 20);
  private final BucketHistogram failureSeconds = BucketHistogram.exponential(0.0001, 2, 20);

  RangeDurationMetrics(MetricRegistry registry) {
    registry.register("etcd_server_range_duration_seconds{success=\"true\"}", successSeconds);
    registry.register("etcd_server_range_duration_seconds{success=\"false\"}", failureSeconds);
  }

  void recordSuccess(long nanos) {
    successSeconds.observe(nanos / NANOS_PER_SECOND);
  }

  void recordFailure(long nanos) {
    failureSeconds.observe(nanos / NANOS_PER_SECOND);
  }
}
