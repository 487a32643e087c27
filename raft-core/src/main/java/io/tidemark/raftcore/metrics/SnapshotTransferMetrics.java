package io.tidemark.raftcore.metrics;

import java.util.concurrent.atomic.AtomicLong;

/** Metrics of the snapshots sent to, or received from, one peer. Thread-safe. */
public final class SnapshotTransferMetrics {
  private final AtomicLong inFlight = new AtomicLong();
  private final AtomicLong successes = new AtomicLong();
  private final AtomicLong failures = new AtomicLong();
  private final BucketHistogram seconds = BucketHistogram.exponential(0.1, 2, 10);

  SnapshotTransferMetrics() {}

  /** Records the start of a transfer. Must be followed by {@link #recordFinished}. */
  public void recordStarted() {
    inFlight.incrementAndGet();
  }

  /**
   * Records the end of a transfer that took {@code nanos}. As in etcd, only successful transfers
   * are timed.
   */
  public void recordFinished(boolean success, long nanos) {
    if (success) {
      seconds.observe(nanos / 1e9);
    }
    (success ? successes : failures).incrementAndGet();
    inFlight.decrementAndGet();
  }

  public long inFlight() {
    return inFlight.get();
  }

  public long successes() {
    return successes.get();
  }

  public long failures() {
    return failures.get();
  }

  public BucketHistogram seconds() {
    return seconds;
  }
}
