package io.tidemark.member.membership;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.logpb.AddMemberRequest;
import io.tidemark.api.logpb.ChangeMemberRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.statemachine.command.Command;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;

/**
 * Runs the leader's checks before a membership change is appended, in etcd's order: whether enough
 * voters have started, whether enough are healthy, and whether a learner is in sync.
 *
 * <p>A peer is active if it is connected and has responded within an election timeout, and healthy
 * if it also passes the {@code stable} test. Thread-safe.
 *
 * <p>See also etcd's {@code mayAddMember}, {@code mayRemoveMember}, {@code mayPromoteMember} and
 * {@code isLearnerReady}.
 *
 * @param stable whether a peer has had no outage for the health interval; see {@link
 *     PeerHealthTracker}
 * @param members the leader's member table
 */
record ConfChangeValidator(
    long self, ReplicationGroup group, LongPredicate stable, List<Member> members) {
  private static final Optional<EtcdError> UNHEALTHY = Optional.of(EtcdError.UNHEALTHY);

  /** Returns the error, or empty if the change may be appended. */
  Optional<EtcdError> check(Command change) {
    InternalRaftRequest m = change.toMessage();
    Optional<EtcdError> notStarted = new StrictReconfigCheck(members).check(change);
    return switch (change.kind()) {
      case MEMBER_ADD -> notStarted.or(() -> add(m.getMemberAdd()));
      case MEMBER_REMOVE -> notStarted.or(() -> remove(m.getMemberRemove()));
      case MEMBER_PROMOTE -> promote(m.getMemberPromote()).or(() -> notStarted);
      default -> notStarted;
    };
  }

  private Optional<EtcdError> add(AddMemberRequest add) {
    boolean quorum = voterCount() == 1 || healthyVoterCount() >= (voterCount() + 1) / 2 + 1;
    return add.getStrict() && !quorum ? UNHEALTHY : Optional.empty();
  }

  private Optional<EtcdError> remove(ChangeMemberRequest remove) {
    boolean voter =
        members.stream().anyMatch(m -> m.getID() == remove.getId() && !m.getIsLearner());
    if (!remove.getStrict() || !voter || !isActive(remove.getId())) {
      return Optional.empty(); // an inactive member does not contribute to the quorum anyway
    }
    return healthyVoterCount() - 1 < 1 + (voterCount() - 1) / 2 ? UNHEALTHY : Optional.empty();
  }

  private Optional<EtcdError> promote(ChangeMemberRequest promote) {
    Optional<Member> member =
        members.stream().filter(m -> m.getID() == promote.getId()).findFirst();
    if (member.isEmpty()) {
      return Optional.of(EtcdError.MEMBER_NOT_FOUND);
    }
    if (member.get().getIsLearner() && !group.isCaughtUp(promote.getId())) {
      return Optional.of(EtcdError.LEARNER_NOT_READY);
    }
    return Optional.empty();
  }

  private long voterCount() {
    return members.stream().filter(member -> !member.getIsLearner()).count();
  }

  private long healthyVoterCount() {
    return members.stream()
        .filter(member -> !member.getIsLearner() && isHealthy(member.getID()))
        .count();
  }

  private boolean isHealthy(long id) {
    return id == self || (isActive(id) && stable.test(id));
  }

  private boolean isActive(long id) {
    return id == self || (group.isConnected(id) && group.isRecentlyActive(id));
  }
}
