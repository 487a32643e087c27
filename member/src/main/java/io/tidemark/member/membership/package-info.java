/**
 * Keeps the Raft configuration consistent with the replicated member table: validates changes,
 * applies them one at a time, promotes learners and detects this member's removal. Stateful classes
 * run on the timer thread.
 */
@NullMarked
package io.tidemark.member.membership;

import org.jspecify.annotations.NullMarked;
