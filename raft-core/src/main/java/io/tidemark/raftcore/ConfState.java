package io.tidemark.raftcore;

import com.google.common.collect.Sets;
import java.util.Set;

/**
 * A Raft configuration, like etcd's {@code raftpb.ConfState}.
 *
 * @param voters the members that count towards a quorum
 * @param learners the non-voting members
 */
public record ConfState(Set<Long> voters, Set<Long> learners) {
  /** The state of a member that has no configuration, and therefore does not campaign. */
  public static final ConfState NONE = new ConfState(Set.of(), Set.of());

  public ConfState {
    voters = Set.copyOf(voters);
    learners = Set.copyOf(learners);
  }

  /** Returns the voters and the learners. */
  public Set<Long> members() {
    return Sets.union(voters, learners);
  }
}
