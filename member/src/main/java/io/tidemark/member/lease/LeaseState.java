package io.tidemark.member.lease;

import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseTable;

/** Read access to the applied lease state. Thread-safe. */
public interface LeaseState {
  /** Returns the current lease table. Installing a snapshot replaces the instance. */
  LeaseTable leases();

  /**
   * Returns whether the state machine currently rejects lease expiry, as it does under a CORRUPT
   * alarm. The lessor then proposes no expiries, since they would fail repeatedly.
   */
  boolean isExpiryBlocked();

  /** Returns whether the leases are those of another cluster, whose clock decides on them. */
  boolean isStandby();

  /** Returns whether a standby is taking over the leases, so that no renewal here may succeed. */
  boolean isFenced();

  /** Returns whether a lease comes from a source on which a client may still be renewing it. */
  boolean isCopied(Lease lease);
}
