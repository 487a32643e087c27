/**
 * Keeps the Raft configuration consistent with the replicated member table: validates changes,
 * applies them one at a time, promotes learners and detects this member's removal.
 *
 * <p>Must not depend on Ratis; the configuration is accessed through {@link
 * io.tidemark.raftcore.membership.ReplicationGroup}. Used only by {@code io.tidemark.raftcore} and
 * its {@code ratis} package. Stateful classes run on the timer thread.
 */
@NullMarked
package io.tidemark.raftcore.membership;

import org.jspecify.annotations.NullMarked;
