package io.tidemark.member;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.MetricRegistry;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.mvcc.MvccStore;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures and logs physical compactions. Thread-safe. */
final class CompactionMetrics {
  private static final Logger LOG = LoggerFactory.getLogger(CompactionMetrics.class);

  private final BucketHistogram durationMillis = BucketHistogram.exponential(100, 2, 14);
  private final Counter keys;
  private volatile long lastEpochSeconds;

  /** Registers the metrics of one member. */
  CompactionMetrics(MetricRegistry registry) {
    this.keys = registry.counter("etcd_debugging_mvcc_db_compaction_keys_total");
    registry.register(
        "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds", durationMillis);
    registry.<Gauge<Long>>register(
        "etcd_debugging_mvcc_db_compaction_last", () -> lastEpochSeconds);
  }

  /**
   * Called when a compaction at {@code revision} has been applied. Records and logs it once the
   * history has been physically removed. Does not block.
   */
  void onScheduled(MvccStore store, long revision) {
    long startNanos = System.nanoTime();
    Futures.logFailure(
        store
            .physicalCompaction(revision)
            .thenRun(() -> onFinished(store, revision, System.nanoTime() - startNanos)));
  }

  private void onFinished(MvccStore store, long revision, long nanos) {
    long removed = store.getAndResetCompactedVersions();
    keys.inc(removed);
    lastEpochSeconds = Instant.now().getEpochSecond();
    durationMillis.observe(nanos / 1e6);
    LOG.atInfo()
        .addKeyValue("compact-revision", revision)
        .addKeyValue("took", GoDuration.formatMillis(nanos))
        .addKeyValue("number-of-keys-compacted", removed)
        .addKeyValue("current-db-size-bytes", store.logicalBytes())
        .addKeyValue("current-db-size-in-use-bytes", store.logicalBytes())
        .log("finished scheduled compaction");
  }
}
