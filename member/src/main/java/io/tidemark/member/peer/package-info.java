/**
 * The RPCs of {@code peer.proto} that concern leases, members and the store. Those of the log are
 * in {@code raft-core}.
 */
@NullMarked
package io.tidemark.member.peer;

import org.jspecify.annotations.NullMarked;
