package io.tidemark.member.bootstrap;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.member.bootstrap.SimulatedVolume.Entry;
import io.tidemark.member.membership.StrictReconfigCheck;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Raft with pre-vote and single-member changes, in which an election and a round of replication are
 * one step each. Like Raft, it takes entries with the same index and term for equal, and fails the
 * simulation when that is wrong.
 */
final class SimulatedRaft {
  static final String MIXED = "members that exchange entries do not share one history";

  private final BootstrapSimulation simulation;
  private final BootstrapLogic logic;

  SimulatedRaft(BootstrapSimulation simulation, BootstrapLogic logic) {
    this.simulation = simulation;
    this.logic = logic;
  }

  /** Returns the process that accepts the sender's messages for a member, or null. */
  @Nullable SimulatedProcess follower(SimulatedProcess sender, long id) {
    for (Member member : sender.volume.last().members) {
      if (member.getID() == id) {
        SimulatedProcess reached = simulation.dial(sender, SimulatedProcess.peer(member));
        return reached != null
                && reached.volume.memberId == id
                && reached.volume.clusterId == sender.volume.clusterId
                && logic.accepts(sender.volume, reached.volume)
            ? reached
            : null;
      }
    }
    return null;
  }

  private static List<Long> voters(SimulatedVolume volume) {
    return volume.last().members.stream()
        .filter(m -> !m.getIsLearner())
        .map(Member::getID)
        .toList();
  }

  void campaign(SimulatedProcess candidate) {
    SimulatedVolume own = candidate.volume;
    candidate.hasLeader = false;
    List<Long> voters = voters(own);
    if (!voters.contains(own.memberId) || !logic.accepts(own, own)) {
      return;
    }
    List<SimulatedProcess> granted = new ArrayList<>(List.of(candidate));
    for (long id : voters) {
      SimulatedProcess voter = id == own.memberId ? null : follower(candidate, id);
      if (voter != null && isUpToDate(own, voter.volume)) {
        granted.add(voter);
      }
    }
    if (2 * granted.size() > voters.size()) {
      long term = 1 + granted.stream().mapToLong(voter -> voter.volume.term).max().orElseThrow();
      for (SimulatedProcess voter : granted) {
        voter.volume.term = term;
        voter.isLeader = false;
      }
      candidate.isLeader = true;
      append(candidate, UnaryOperator.identity());
    }
  }

  private static boolean isUpToDate(SimulatedVolume candidate, SimulatedVolume voter) {
    long difference = candidate.last().term - voter.last().term;
    return difference > 0 || (difference == 0 && candidate.log.size() >= voter.log.size());
  }

  /** Replicates the log, commits it, and publishes or promotes one member that has caught up. */
  void replicate(SimulatedProcess leader) {
    SimulatedVolume own = leader.volume;
    List<Long> acknowledged = new ArrayList<>(List.of(own.memberId));
    for (Member member : own.last().members) {
      SimulatedProcess follower =
          member.getID() == own.memberId ? null : follower(leader, member.getID());
      if (follower != null && follower.volume.term > own.term) {
        leader.isLeader = false;
        return;
      }
      if (follower != null) {
        appendEntries(own, follower);
        acknowledged.add(member.getID());
      }
    }
    List<Long> voters = voters(own);
    leader.hasLeader = 2 * acknowledged.stream().filter(voters::contains).count() > voters.size();
    leader.isLeader = leader.hasLeader;
    if (leader.hasLeader) {
      own.committed = own.log.size();
      own.table().stream()
          .filter(member -> acknowledged.contains(member.getID()))
          .filter(member -> member.getName().isEmpty() || member.getIsLearner())
          .findFirst()
          .ifPresent(
              member -> append(leader, other -> other.equals(member) ? started(member) : other));
    }
  }

  private static Member started(Member member) {
    return member.toBuilder().setName("started").setIsLearner(false).build();
  }

  private void appendEntries(SimulatedVolume leader, SimulatedProcess follower) {
    SimulatedVolume own = follower.volume;
    own.term = leader.term;
    follower.isLeader = false;
    follower.hasLeader = true;
    int match = Math.min(own.log.size(), leader.log.size());
    while (match > 0 && own.log.get(match - 1).term != leader.log.get(match - 1).term) {
      match--;
    }
    assertTrue(
        match >= own.committed && own.log.subList(0, match).equals(leader.log.subList(0, match)),
        () -> MIXED + ": " + simulation);
    own.log.subList(match, own.log.size()).clear();
    own.log.addAll(leader.log.subList(match, leader.log.size()));
    own.committed = Math.max(own.committed, leader.committed);
  }

  boolean mayChangeMembers(SimulatedProcess process) {
    return process.isLeader && process.volume.committed == process.volume.log.size();
  }

  /** Appends an addition or a removal, unless the strict reconfiguration check rejects it. */
  void change(SimulatedProcess leader, Command change) {
    Entry last = leader.volume.last();
    if (new StrictReconfigCheck(last.members).check(change).isPresent()) {
      return;
    }
    List<Member> members = new ArrayList<>(last.members);
    Set<Long> removed = new HashSet<>(last.removed);
    long id = MemberChanges.memberId(change);
    if (change.toMessage().hasMemberRemove()) {
      members.removeIf(member -> member.getID() == id);
      removed.add(id);
    } else if (change.toMessage().hasMemberAdd() && !removed.contains(id)) {
      members.add(change.toMessage().getMemberAdd().getMember());
    }
    leader.volume.log.add(new Entry(leader.volume.term, members, removed));
  }

  /** Appends an entry that maps each member to its new state. */
  void append(SimulatedProcess leader, UnaryOperator<Member> change) {
    Entry last = leader.volume.last();
    leader.volume.log.add(
        new Entry(leader.volume.term, last.members.stream().map(change).toList(), last.removed));
  }
}
