/**
 * The forwarding of keep-alives to the leader, and the leader's detection of lease expiry. This
 * package has the deadlines; the state machine knows which leases exist.
 */
@NullMarked
package io.tidemark.member.lease;

import org.jspecify.annotations.NullMarked;
