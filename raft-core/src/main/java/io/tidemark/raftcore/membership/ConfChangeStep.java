package io.tidemark.raftcore.membership;

import io.tidemark.api.etcdserverpb.Member;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The next step from a configuration towards the member table. One at a time: a configuration that
 * is half-way is never far from either end, and each step keeps a majority of known members.
 */
sealed interface ConfChangeStep {
  /** Sets the configuration. */
  record SetConfiguration(Set<Long> voters, Set<Long> learners) implements ConfChangeStep {}

  /** Has one of these lead, so that it can remove this member. */
  record TransferLeadership(Collection<Long> candidates) implements ConfChangeStep {}

  /** Nothing can be done now; these members wait until they show up. */
  record AwaitMembers(List<Long> absent) implements ConfChangeStep {}

  /**
   * The step of a leader.
   *
   * @param self the leader
   * @param current its configuration, settled
   * @param table the member table
   * @param running members that were seen running; the others aren't added yet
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
   * Without learners that were removed, and with one voter less or more at most: a new leader of
   * Ratis's leaves a joint configuration that isn't committed, which is safe for no larger step.
   * The leader itself stays.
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
