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
   * @param now its configuration, settled
   * @param table the member table
   * @param present members that were seen running; the others aren't added yet
   */
  static ConfChangeStep of(long self, ConfState now, List<Member> table, Set<Long> present) {
    Set<Long> wantedVoters = new TreeSet<>(Long::compareUnsigned);
    Set<Long> wantedLearners = new TreeSet<>(Long::compareUnsigned);
    for (Member member : table) {
      (member.getIsLearner() ? wantedLearners : wantedVoters).add(member.getID());
    }
    SetConfiguration kept = kept(self, now, wantedVoters, wantedLearners);
    if (!kept.voters().equals(now.voters()) || !kept.learners().equals(now.learners())) {
      return kept;
    }
    List<Long> absent = new ArrayList<>();
    for (Member member : table) {
      long id = member.getID();
      if (now.contains(id)) {
        continue;
      }
      if (present.contains(id)) {
        Set<Long> grown = member.getIsLearner() ? kept.learners() : kept.voters();
        grown.add(id);
        return kept;
      }
      absent.add(id);
    }
    if (!wantedVoters.contains(self)) {
      Set<Long> heirs = new TreeSet<>(kept.voters());
      heirs.retainAll(wantedVoters);
      if (!heirs.isEmpty()) {
        return new TransferLeadership(heirs);
      }
    }
    return new AwaitMembers(absent);
  }

  /**
   * Without learners that were removed, and with one voter less or more at most: a new leader of
   * Ratis's leaves a joint configuration that isn't committed, which is safe for no larger step.
   * The leader itself stays.
   */
  private static SetConfiguration kept(
      long self, ConfState now, Set<Long> voters, Set<Long> learners) {
    Set<Long> keptVoters = new TreeSet<>(now.voters());
    Set<Long> keptLearners = new TreeSet<>(now.learners());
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
