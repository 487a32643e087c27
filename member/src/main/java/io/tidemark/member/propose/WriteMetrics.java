package io.tidemark.member.propose;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;
import io.tidemark.common.metrics.BucketHistogram;

/**
 * Records the latency of each stage of the write path on one member. Observations are per entry,
 * not per command, because entries are the unit that is appended, replicated and applied.
 * Thread-safe.
 */
public final class WriteMetrics {
  private static final double NANOS_PER_SECOND = 1e9;

  private final BucketHistogram queue = newLatencyHistogram();
  private final BucketHistogram commit = newLatencyHistogram();
  private final BucketHistogram apply = newLatencyHistogram();

  /**
   * Apply latency again, with etcd's buckets and under the name that etcd's slow-disk alert uses.
   */
  private final BucketHistogram backendCommit = BucketHistogram.exponential(0.001, 2, 14);

  private final BucketHistogram reply = newLatencyHistogram();
  private final BucketHistogram commands = BucketHistogram.exponential(1, 2, 14);
  private final Counter failed;
  private final Counter throttleDelayed;
  private final Counter slowApplies;

  /** Registers the metrics in the member's registry. */
  public WriteMetrics(MetricRegistry registry) {
    registry.register("tidemark_write_queue_seconds", queue);
    registry.register("tidemark_write_commit_seconds", commit);
    registry.register("tidemark_write_apply_seconds", apply);
    registry.register("etcd_disk_backend_commit_duration_seconds", backendCommit);
    registry.register("tidemark_write_reply_seconds", reply);
    registry.register("tidemark_write_entry_commands", commands);
    failed = registry.counter("etcd_server_proposals_failed_total");
    throttleDelayed = registry.counter("tidemark_write_throttle_delayed_total");
    slowApplies = registry.counter("etcd_server_slow_apply_total");
  }

  /**
   * Returns a histogram from 100 microseconds to 52 seconds, like etcd's apply duration histogram.
   */
  private static BucketHistogram newLatencyHistogram() {
    return BucketHistogram.exponential(0.0001, 2, 20);
  }

  /**
   * Records the first submission of an entry to a leader.
   *
   * @param waitedNanos how long the entry's oldest command was queued
   */
  void recordSent(int commandCount, long waitedNanos) {
    commands.observe(commandCount);
    queue.observe(waitedNanos / NANOS_PER_SECOND);
  }

  /**
   * Records the time from submitting one of this member's entries until its local apply started.
   */
  void recordCommitted(long nanos) {
    commit.observe(nanos / NANOS_PER_SECOND);
  }

  /** Records the apply time of an entry, regardless of which member proposed it. */
  public void recordApplied(long nanos) {
    apply.observe(nanos / NANOS_PER_SECOND);
    backendCommit.observe(nanos / NANOS_PER_SECOND);
  }

  /**
   * Records the time from the end of an entry's apply until its callers' futures were completed.
   */
  void recordReplied(long nanos) {
    reply.observe(nanos / NANOS_PER_SECOND);
  }

  /** Counts proposals that ended without being applied locally. */
  void recordFailedProposals(int count) {
    failed.inc(count);
  }

  /** Counts a write that arrived while RocksDB's compactions were behind. */
  void recordThrottled() {
    throttleDelayed.inc();
  }

  /** Counts an entry whose apply time exceeded the slow apply threshold. */
  public void recordSlowApply() {
    slowApplies.inc();
  }
}
