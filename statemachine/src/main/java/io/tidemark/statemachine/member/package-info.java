/**
 * Replicated cluster metadata: the cluster ID, the initial, current and removed members, and the
 * rules for membership changes. The Raft configuration follows the member table, which only the
 * apply thread changes.
 */
@NullMarked
package io.tidemark.statemachine.member;

import org.jspecify.annotations.NullMarked;
