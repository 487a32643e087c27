package io.tidemark.statemachine.lease;

import java.util.List;

/**
 * The lease changes made by one log entry.
 *
 * @param clock the new lease clock (the leader's elapsed milliseconds) if the entry advanced it,
 *     otherwise {@link #CLOCK_UNCHANGED}
 * @param granted the IDs of granted leases, in order; the same entry may also have revoked some of
 *     them
 * @param revoked the number of revoked leases, including expired ones
 * @param expired the number of expired leases
 */
public record LeaseChanges(long clock, List<Long> granted, int revoked, int expired) {
  /**
   * The value of {@code clock} if the entry did not advance the time against which TTLs are
   * measured.
   */
  public static final long CLOCK_UNCHANGED = -1;

  /** No lease changes. */
  public static final LeaseChanges NONE = new LeaseChanges(CLOCK_UNCHANGED, List.of(), 0, 0);

  public LeaseChanges {
    granted = List.copyOf(granted);
  }
}
