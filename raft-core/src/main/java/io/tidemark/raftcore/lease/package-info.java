/**
 * The lease clock, the forwarding of keep-alives to the leader, and the leader's detection of lease
 * expiry.
 *
 * <p>This package only proposes; the state machine decides whether a lease is alive. It reaches the
 * log through {@link io.tidemark.raftcore.lease.LeaderLog} and does not depend on Ratis. Used by
 * {@code io.tidemark.raftcore}, which owns the thread {@code tidemark-<member>-lease}.
 */
@NullMarked
package io.tidemark.raftcore.lease;

import org.jspecify.annotations.NullMarked;
