package io.tidemark.member.propose;

import java.time.Duration;

/**
 * Limits the rate of key writes while RocksDB's compactions are behind. It replaces RocksDB's write
 * stalls, which would block the apply thread, and with it reads, watches and lease renewals.
 *
 * <p>Only this member's store counts. All members apply the same writes, so on similar disks they
 * fall behind together and each throttles its own clients; a single slow follower does not slow the
 * cluster down.
 *
 * <p>Guarded by the proposer's lock.
 */
final class WriteThrottle {
  // The rate falls exponentially between these values as the pressure rises from 0 to 1.
  private static final double MAX_BYTES_PER_SECOND = 64 << 20;
  private static final double MIN_BYTES_PER_SECOND = 1 << 20;

  private final long maxDelayNanos;
  private double pressure;
  private long nextBatchNanos = System.nanoTime();

  /** Creates a throttle that leaves half of the request timeout for committing a write. */
  WriteThrottle(Duration requestTimeout) {
    this.maxDelayNanos = requestTimeout.toNanos() / 2;
  }

  void setPressure(double pressure) {
    this.pressure = pressure;
  }

  boolean isActive() {
    return pressure > 0;
  }

  /** Returns whether a write may queue behind {@code queuedBytes}. */
  boolean admits(long queuedBytes) {
    return pressure < 1 && nanosUntilNextBatch() + nanosFor(queuedBytes) <= maxDelayNanos;
  }

  void onBatchFormed(long bytes) {
    if (isActive()) {
      nextBatchNanos = System.nanoTime() + nanosFor(bytes);
    }
  }

  long nanosUntilNextBatch() {
    return isActive() ? Math.max(0, nextBatchNanos - System.nanoTime()) : 0;
  }

  private long nanosFor(long bytes) {
    double bytesPerSecond =
        MAX_BYTES_PER_SECOND * Math.pow(MIN_BYTES_PER_SECOND / MAX_BYTES_PER_SECOND, pressure);
    return (long) (bytes * 1e9 / bytesPerSecond);
  }
}
