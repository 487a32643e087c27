package io.tidemark.server.request;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.raftcore.metrics.BucketHistogram;

/** How long reads of the store take, under etcd's name. Thread-safe. */
final class RangeDurationMetrics {
  private static final double NANOS = 1e9;

  private final BucketHistogram done = BucketHistogram.exponential(0.0001, 2, 20);
  private final BucketHistogram failed = BucketHistogram.exponential(0.0001, 2, 20);

  RangeDurationMetrics(MetricRegistry registry) {
    registry.register("etcd_server_range_duration_seconds{success=\"true\"}", done);
    registry.register("etcd_server_range_duration_seconds{success=\"false\"}", failed);
  }

  void done(long nanos) {
    done.observe(nanos / NANOS);
  }

  void failed(long nanos) {
    failed.observe(nanos / NANOS);
  }
}
