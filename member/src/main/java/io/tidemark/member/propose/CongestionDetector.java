package io.tidemark.member.propose;

/**
 * Detects congestion by comparing the smoothed latency of entries with the recent minimum, as TCP
 * Vegas does for packets.
 *
 * <p>An entry costs the members about the same with one command as with fifty. When the CPU is the
 * bottleneck, a second concurrent entry delays both, whereas a later, larger entry does not. High
 * latency from distance or slow disks raises the minimum too, so it does not count as congestion.
 *
 * <p>Guarded by the proposer's lock.
 */
final class CongestionDetector {
  private static final int CONGESTION_FACTOR = 2;

  /**
   * The next batch stops waiting for an entry in flight after this multiple of the average latency:
   * the cause is then not congestion but, for example, an election.
   */
  private static final int STALL_FACTOR = 8;

  /** The approximate number of entries over which the moving average smooths. */
  private static final int SMOOTHING_WINDOW = 8;

  /**
   * The minimum latency grows by 1/16,384 with each entry, so that an old minimum is forgotten. It
   * doubles after about 11,000 entries.
   */
  private static final int MIN_LATENCY_DECAY = 16_384;

  /**
   * Under congestion, the next batch waits for more commands for the average latency divided by
   * this.
   */
  private static final int LINGER_DIVISOR = 4;

  /**
   * Caps a batch's wait for more commands, since entries that waited for an election inflate the
   * average latency to seconds.
   */
  private static final double MAX_LINGER_NANOS = 5e6;

  private double minLatency;
  private double smoothedLatency;

  /** Records the time from sending an entry until it was applied. */
  void recordLatency(long nanos) {
    if (minLatency == 0) {
      smoothedLatency = nanos;
      minLatency = nanos;
    }
    smoothedLatency += (nanos - smoothedLatency) / SMOOTHING_WINDOW;
    minLatency = Math.min(nanos, minLatency + minLatency / MIN_LATENCY_DECAY);
  }

  /**
   * Returns how long the next batch should wait for more commands after the previous one has
   * finished.
   */
  long lingerNanos() {
    return isCongested() ? (long) Math.min(smoothedLatency / LINGER_DIVISOR, MAX_LINGER_NANOS) : 0;
  }

  /** Returns the lowest recent latency of an entry, or 0 before the first. */
  long minLatencyNanos() {
    return (long) minLatency;
  }

  private boolean isCongested() {
    return smoothedLatency > CONGESTION_FACTOR * minLatency;
  }

  /**
   * Returns whether the next batch should wait for the batch in flight.
   *
   * @param nanos how long that batch has been in flight
   */
  boolean shouldWaitForInFlight(long nanos) {
    return isCongested() && nanos < STALL_FACTOR * smoothedLatency;
  }
}
