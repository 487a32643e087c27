package io.tidemark.statemachine.lease;

/**
 * The replicated state of a lease. Its deadline is only in the leader's memory.
 *
 * @param ttlSeconds the granted TTL
 * @param grantIndex the index of the entry that granted it, which tells it from an earlier lease
 *     with the same ID; 0 if it was restored from a backup
 * @param checkpointMillis the most time that a new leader gives it, or {@link #NO_CHECKPOINT}
 */
public record Lease(long ttlSeconds, long grantIndex, long checkpointMillis) {
  public static final long NO_CHECKPOINT = 0;

  public Lease {
    if (ttlSeconds <= 0 || checkpointMillis < 0) {
      throw new IllegalArgumentException(
          "invalid lease: ttl " + ttlSeconds + ", checkpoint " + checkpointMillis);
    }
  }

  public long ttlMillis() {
    return ttlSeconds * 1000;
  }

  public Lease withCheckpoint(long millis) {
    return new Lease(ttlSeconds, grantIndex, millis);
  }

  /** Returns whether a new leader would give it less than its TTL. */
  public boolean isShortened() {
    return checkpointMillis != NO_CHECKPOINT && checkpointMillis < ttlMillis();
  }

  /** Returns the time that a new leader gives it. */
  public long remainingMillis() {
    return isShortened() ? checkpointMillis : ttlMillis();
  }
}
