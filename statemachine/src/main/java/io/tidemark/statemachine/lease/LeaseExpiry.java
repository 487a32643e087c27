package io.tidemark.statemachine.lease;

/**
 * The leader's decision that a lease has expired.
 *
 * @param term the leader's term; the command has no effect in an entry of another term, because
 *     another leader may have renewed the lease
 * @param grantIndex see {@link Lease#grantIndex}
 */
public record LeaseExpiry(long term, long id, long grantIndex) {}
