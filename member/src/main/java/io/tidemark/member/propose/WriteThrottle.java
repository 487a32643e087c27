package io.tidemark.member.propose;

/**
 * Limits the rate of key writes while RocksDB's compactions are behind. It replaces RocksDB's write
 * stalls, which would block the apply thread, and with it reads, watches and lease renewals.
 *
 * <p>Only this member's store counts. All members apply the same writes, so on similar disks they
 * fall behind together and each throttles its own clients; a single slow follower does not slow the
 * cluster down.
 */
final class WriteThrottle {
  // The rate falls exponentially between these values as the pressure rises from 0 to 1.
  private static final double MAX_BYTES_PER_SECOND = 64 << 20;
  private static final double MIN_BYTES_PER_SECOND = 1 << 20;

  /** At full pressure, writes wait for it to fall, which is checked at this interval. */
  private static final long STOPPED_NANOS = 100_000_000;

  private double pressure;
  private long nextBatchNanos;

  WriteThrottle(long nowNanos) {
    nextBatchNanos = nowNanos;
  }

  void setPressure(double pressure) {
    this.pressure = pressure;
  }

  boolean isActive() {
    return pressure > 0;
  }

  void onBatchFormed(long bytes, long nowNanos) {
    if (isActive()) {
      nextBatchNanos = nowNanos + nanosFor(bytes);
    }
  }

  long nanosUntilNextBatch(long nowNanos) {
    if (pressure >= 1) {
      return STOPPED_NANOS;
    }
    return isActive() ? Math.max(0, nextBatchNanos - nowNanos) : 0;
  }

  private long nanosFor(long bytes) {
    double bytesPerSecond =
        MAX_BYTES_PER_SECOND * Math.pow(MIN_BYTES_PER_SECOND / MAX_BYTES_PER_SECOND, pressure);
    return (long) (bytes * 1e9 / bytesPerSecond);
  }
}
