package io.tidemark.statemachine.lease;

/**
 * The replicated state of a lease.
 *
 * @param ttlSeconds the granted TTL
 * @param renewedAt time of the last renewal on the lease clock (the leader's elapsed milliseconds,
 *     as recorded in the Raft log), or {@link #NOT_LOGGED}
 */
public record Lease(long ttlSeconds, long renewedAt) {
  /**
   * The {@code renewedAt} of a new lease until the leader writes its start time to the Raft log.
   * The grant carries no time, because any member may propose it and only the leader's clock
   * counts. Until then, the lease keeps its full TTL.
   */
  public static final long NOT_LOGGED = -1;

  public Lease {
    if (ttlSeconds <= 0 || renewedAt < NOT_LOGGED) {
      throw new IllegalArgumentException(
          "invalid lease: ttl " + ttlSeconds + ", renewed at " + renewedAt);
    }
  }

  /**
   * Returns whether the Raft log has recorded a start or renewal time, so that the TTL is running.
   */
  public boolean hasLoggedRenewal() {
    return renewedAt != NOT_LOGGED;
  }

  /**
   * Returns the remaining TTL in milliseconds when the leader's lease clock reads {@code clock};
   * zero or negative if the lease has expired.
   */
  public long remainingMillis(long clock) {

    return (hasLoggedRenewal() ? renewedAt - clock : 0) + ttlSeconds * 1000;
  }
}
