/**
 * The replicated lease state: each lease's TTL, checkpoint and attached keys. The counterpart of
 * the persistent part of etcd's {@code lessor}.
 *
 * <p>All changes come from the log. This package never reads a clock. The store's rows are
 * authoritative. {@link io.tidemark.statemachine.lease.LeaseTable} is a cache of the leases that
 * also caches the key of most single-key leases.
 *
 * <p>This package depends on the store but not on commands or their results. {@code
 * io.tidemark.statemachine.apply} changes leases on the apply thread; {@code member} and the API
 * layer read them.
 */
@NullMarked
package io.tidemark.statemachine.lease;

import org.jspecify.annotations.NullMarked;
