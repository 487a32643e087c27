package io.tidemark.statemachine.lease;

/**
 * The replicated state of a lease.
 *
 * @param ttlSeconds the granted TTL
 * @param renewedAt lease clock time of the last renewal in milliseconds, or {@link #NOT_LOGGED}
 */
public record Lease(long ttlSeconds, long renewedAt) {
  /**
   * Marks a lease whose start time the leader has not logged yet; the member that proposes a grant
   * does not have the leader's clock. Such a lease has its full TTL remaining at any clock value.
   */
  public static final long NOT_LOGGED = -1;

  public Lease {
    if (ttlSeconds <= 0 || renewedAt < NOT_LOGGED) {
      throw new IllegalArgumentException(
          "invalid lease: ttl " + ttlSeconds + ", renewed at " + renewedAt);
    }
  }

  /** Returns whether a renewal time has been logged. */
  public boolean hasLoggedRenewal() {
    return renewedAt != NOT_LOGGED;
  }

  /**
   * Returns the remaining TTL in milliseconds at the given lease clock time; zero or negative if
   * the lease has expired.
   */
  public long remainingMillis(long clock) {

    return (hasLoggedRenewal() ? renewedAt - clock : 0) + ttlSeconds * 1000;
  }
}
