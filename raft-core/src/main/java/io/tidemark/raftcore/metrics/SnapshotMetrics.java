package io.tidemark.raftcore.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.MetricRegistry;
import io.tidemark.common.metrics.BucketHistogram;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * Registers and records the metrics of a member's snapshots, Raft log and store memory.
 * Thread-safe.
 */
public final class SnapshotMetrics {
  private final MetricRegistry registry;
  private final Counter checkpoints;
  private final Counter installs;
  private final AtomicInteger installing = new AtomicInteger();
  private final BucketHistogram seconds = BucketHistogram.exponential(0.001, 2, 14);

  public SnapshotMetrics(MetricRegistry registry) {
    this.registry = registry;
    this.checkpoints = registry.counter("tidemark_snapshot_checkpoints_total");
    this.installs = registry.counter("tidemark_snapshot_installs_total");
    registry.register("etcd_debugging_snap_save_total_duration_seconds", seconds);
    gauge("etcd_server_snapshot_apply_in_progress_total", installing::get);
  }

  /** Registers the gauge for the store's off-heap memory. */
  public void registerStoreGauges(LongSupplier memoryBytes) {
    gauge("tidemark_store_memory_bytes", memoryBytes);
  }

  /** Records that a checkpoint was published as the latest snapshot, and how long that took. */
  public void recordSaved(Duration took) {
    checkpoints.inc();
    seconds.observe(took.toNanos() / 1e9);
  }

  /** Records that a received snapshot has begun to replace the store of the running member. */
  public void recordInstallStarted() {
    installing.incrementAndGet();
  }

  /** Records that a snapshot installation has finished. */
  public void recordInstallFinished() {
    installing.decrementAndGet();
    installs.inc();
  }

  /** Registers a gauge, which queries its value on every scrape. */
  public void gauge(String name, LongSupplier value) {
    Gauge<Long> gauge = value::getAsLong;
    registry.gauge(name, () -> gauge);
  }
}
