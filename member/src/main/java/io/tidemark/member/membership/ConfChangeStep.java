package io.tidemark.member.membership;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.raftcore.ConfState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The next step that moves the Raft configuration towards the member table, the replicated member
 * list that MemberAdd and MemberRemove change. Each step adds or removes at most one voter, so the
 * majorities of consecutive configurations always overlap.
 */
sealed interface ConfChangeStep {
  /** Replaces the Raft configuration. */
  record SetConfiguration(Set<Long> voters, Set<Long> learners) implements ConfChangeStep {}

  /**
   * Transfers leadership to one of the candidates, so that the new leader can remove this member.
   */
  record TransferLeadership(Collection<Long> candidates) implements ConfChangeStep {}

  /**
   * Waits for the {@code absent} members, which were added to the cluster but have not been seen
   * running. The list is empty if there is nothing to do.
   */
  record AwaitMembers(List<Long> absent) implements ConfChangeStep {}

  /**
   * Computes the leader's next step.
   *
   * @param self the leader's ID
   * @param current the leader's configuration, which must not be joint
   * @param table the member table
   * @param running the members that were seen running; others are not added yet
   */
  static ConfChangeStep next(long self, ConfState current, List<Member> table, Set<Long> running) {
    Set<Long> targetVoters = new TreeSet<>(Long::compareUnsigned);
    Set<Long> targetLearners = new TreeSet<>(Long::compareUnsigned);
    for (Member member : table) {
      (member.getIsLearner() ? targetLearners : targetVoters).add(member.getID());
    }
    SetConfiguration step = removeOrPromoteOne(self, current, targetVoters, targetLearners);
    if (!step.voters().equals(current.voters()) || !step.learners().equals(current.learners())) {
      return step;
    }
    List<Long> absent = new ArrayList<>();
    for (Member member : table) {
      long id = member.getID();
      if (current.contains(id)) {
        continue;
      }
      if (running.contains(id)) {
        Set<Long> extended = member.getIsLearner() ? step.learners() : step.voters();
        extended.add(id);
        return step;
      }
      absent.add(id);
    }
    if (!targetVoters.contains(self)) {
      Set<Long> transferees = new TreeSet<>(step.voters());
      transferees.retainAll(targetVoters);
      if (!transferees.isEmpty()) {
        return new TransferLeadership(transferees);
      }
    }
    return new AwaitMembers(absent);
  }

  /**
   * Drops removed learners and then removes or promotes at most one voter, never the leader itself.
   * Larger changes would be unsafe, because a new Ratis leader exits joint consensus even if the
   * joint configuration is not committed.
   */
  private static SetConfiguration removeOrPromoteOne(
      long self, ConfState current, Set<Long> voters, Set<Long> learners) {
    Set<Long> keptVoters = new TreeSet<>(current.voters());
    Set<Long> keptLearners = new TreeSet<>(current.learners());
    keptLearners.removeIf(id -> !voters.contains(id) && !learners.contains(id));
    Optional<Long> removed =
        keptVoters.stream()
            .filter(id -> id != self && !voters.contains(id) && !learners.contains(id))
            .findFirst();
    Optional<Long> promoted = keptLearners.stream().filter(voters::contains).findFirst();
    if (removed.isPresent()) {
      keptVoters.remove(removed.get());
    } else if (promoted.isPresent()) {
      keptLearners.remove(promoted.get());
      keptVoters.add(promoted.get());
    }
    return new SetConfiguration(keptVoters, keptLearners);
  }
}
