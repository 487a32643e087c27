package io.tidemark.raftcore.propose;

/**
 * Whether entries take much longer than they could, by comparing them with the quickest of late, as
 * TCP Vegas does with packets.
 *
 * <p>To the members an entry is the same work with one command as with fifty. When processors are
 * what it waits for, another one beside it makes both late, and one after it that takes more
 * commands along does not. Entries that need long since the members are far apart or their disks
 * slow always do, and aren't congested.
 *
 * <p>Guarded by the proposer's lock.
 */
final class CongestionDetector {
  private static final int CONGESTION_FACTOR = 2;

  /** An entry that takes so many times the usual waits for something else, a leader perhaps. */
  private static final int STALL_FACTOR = 8;

  /** A change counts in full after about so many entries. */
  private static final int SMOOTHING_WINDOW = 8;

  /** What was the quickest grows by a part of it with each entry: doubled after 11,000. */
  private static final int MIN_LATENCY_DECAY = 16_384;

  /** The pause as a part of what an entry takes. */
  private static final int LINGER_DIVISOR = 4;

  /** Entries that waited for a leader took seconds; those after them needn't. */
  private static final double MAX_LINGER_NANOS = 5e6;

  private double minLatency;
  private double smoothedLatency;

  /** An entry was applied so long after it was sent. */
  void recordLatency(long nanos) {
    if (minLatency == 0) {
      smoothedLatency = nanos;
      minLatency = nanos;
    }
    smoothedLatency += (nanos - smoothedLatency) / SMOOTHING_WINDOW;
    minLatency = Math.min(nanos, minLatency + minLatency / MIN_LATENCY_DECAY);
  }

  /** How long the next entry should wait after the last one, for commands to take along. */
  long lingerNanos() {
    return isCongested() ? (long) Math.min(smoothedLatency / LINGER_DIVISOR, MAX_LINGER_NANOS) : 0;
  }

  private boolean isCongested() {
    return smoothedLatency > CONGESTION_FACTOR * minLatency;
  }

  /**
   * Whether another entry should wait for the one on its way.
   *
   * @param nanos how long that one has been
   */
  boolean shouldWaitForInFlight(long nanos) {
    return isCongested() && nanos < STALL_FACTOR * smoothedLatency;
  }
}
