/**
 * Runs the {@link io.tidemark.raftcore.election.Election} of a member, CheckQuorum and leadership
 * transfers. Ratis keeps the term, the vote and the role, and changes them when it is told (ADR 8).
 */
@NullMarked
package io.tidemark.raftcore.ratis.election;

import org.jspecify.annotations.NullMarked;
