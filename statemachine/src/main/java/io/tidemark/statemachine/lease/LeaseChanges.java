package io.tidemark.statemachine.lease;

import java.util.List;

/**
 * The leases that one log entry has granted and ended. An ID may be in both lists.
 *
 * @param revoked includes the expired ones
 * @param expired the number of expired leases
 */
public record LeaseChanges(List<Long> granted, List<Long> revoked, int expired) {
  /** No lease was granted or ended. */
  public static final LeaseChanges NONE = new LeaseChanges(List.of(), List.of(), 0);

  public LeaseChanges {
    granted = List.copyOf(granted);
    revoked = List.copyOf(revoked);
  }
}
