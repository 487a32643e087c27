package io.tidemark.raftcore;

import java.util.Set;

/**
 * A snapshot of the Raft configuration in this member's log, like etcd's {@code raftpb.ConfState}.
 *
 * @param voters the members that count towards a quorum
 * @param learners the non-voting members
 * @param outgoing the members of the old configuration during joint consensus, otherwise empty
 */
public record ConfState(Set<Long> voters, Set<Long> learners, Set<Long> outgoing) {
  public ConfState {
    voters = Set.copyOf(voters);
    learners = Set.copyOf(learners);
    outgoing = Set.copyOf(outgoing);
  }

  /** Returns whether the configuration is not joint. */
  public boolean isStable() {
    return outgoing.isEmpty();
  }

  /** Returns whether a member is in the current or the outgoing configuration. */
  public boolean contains(long id) {
    return voters.contains(id) || learners.contains(id) || outgoing.contains(id);
  }
}
