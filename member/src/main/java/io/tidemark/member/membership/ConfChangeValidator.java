package io.tidemark.member.membership;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.statemachine.cluster.MemberChange;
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
    long self, ReplicationGroup group, LongPredicate stable, List<Member> members)
    implements MemberChange.Visitor<Optional<EtcdError>> {
  private static final Optional<EtcdError> UNHEALTHY = Optional.of(EtcdError.UNHEALTHY);

  @Override
  public Optional<EtcdError> add(MemberChange.Add add) {
    Optional<EtcdError> violation = new StrictReconfigCheck(members).add(add);
    if (violation.isPresent()) {
      return violation;
    }
    boolean quorum = voterCount() == 1 || healthyVoterCount() >= (voterCount() + 1) / 2 + 1;
    return add.strict() && !quorum ? UNHEALTHY : Optional.empty();
  }

  @Override
  public Optional<EtcdError> remove(MemberChange.Remove remove) {
    Optional<EtcdError> violation = new StrictReconfigCheck(members).remove(remove);
    if (violation.isPresent() || !remove.strict()) {
      return violation;
    }
    boolean voter = members.stream().anyMatch(m -> m.getID() == remove.id() && !m.getIsLearner());
    if (!voter || !isActive(remove.id())) {
      return Optional.empty(); // the member does not contribute to the quorum anyway
    }
    return healthyVoterCount() - 1 < 1 + (voterCount() - 1) / 2 ? UNHEALTHY : Optional.empty();
  }

  @Override
  public Optional<EtcdError> update(MemberChange.Update update) {
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> promote(MemberChange.Promote promote) {
    Optional<Member> member = members.stream().filter(m -> m.getID() == promote.id()).findFirst();
    if (member.isEmpty()) {
      return Optional.of(EtcdError.MEMBER_NOT_FOUND);
    }
    if (member.get().getIsLearner() && !group.isCaughtUp(promote.id())) {
      return Optional.of(EtcdError.LEARNER_NOT_READY);
    }
    return new StrictReconfigCheck(members).promote(promote);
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
