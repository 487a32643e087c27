/**
 * The replicated lease state: each lease's TTL, last renewal and attached keys. The counterpart of
 * the persistent part of etcd's {@code lessor}.
 *
 * <p>All changes come from the log. Time is the lease clock, in milliseconds, that the leader
 * writes to the log; this package never reads a system clock. The store's rows are authoritative.
 * {@link io.tidemark.statemachine.lease.LeaseTable} is a cache of the leases that also caches the
 * key of most single-key leases.
 *
 * <p>This package depends on the store but not on commands or their results. {@code
 * io.tidemark.statemachine.apply} changes leases on the apply thread; {@code member} and the API
 * layer read them.
 */
@NullMarked
package io.tidemark.statemachine.lease;

import org.jspecify.annotations.NullMarked;
