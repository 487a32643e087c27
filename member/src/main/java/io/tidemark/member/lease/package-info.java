/**
 * The forwarding of keep-alives to the leader, and the leader's detection of lease expiry. This
 * package only proposes; the state machine decides whether a lease is alive.
 */
@NullMarked
package io.tidemark.member.lease;

import org.jspecify.annotations.NullMarked;
