package io.tidemark.raftcore.membership;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.statemachine.member.MemberChange;
import io.tidemark.statemachine.member.StrictReconfigCheck;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;

/**
 * What the leader checks before a change of the members is proposed, in etcd's order (contract
 * section 2.12): whether enough voters have started, whether enough are healthy, whether a learner
 * is in sync. A peer is active if it is connected and has responded within an election timeout, and
 * healthy if it is also stable. Any thread.
 *
 * @param stable whether a peer has had no outage for the health interval; see {@link
 *     PeerHealthTracker}
 * @param table the member table of the leader
 */
public record ConfChangeValidator(
    long self, ReplicationGroup group, LongPredicate stable, List<Member> table)
    implements MemberChange.Visitor<Optional<EtcdError>> {
  private static final Optional<EtcdError> UNHEALTHY = Optional.of(EtcdError.UNHEALTHY);

  @Override
  public Optional<EtcdError> add(MemberChange.Add add) {
    Optional<EtcdError> risky = new StrictReconfigCheck(table).add(add);
    if (risky.isPresent()) {
      return risky;
    }
    boolean quorum = voters() == 1 || healthyVoters() >= (voters() + 1) / 2 + 1;
    return add.strict() && !quorum ? UNHEALTHY : Optional.empty();
  }

  @Override
  public Optional<EtcdError> remove(MemberChange.Remove remove) {
    Optional<EtcdError> risky = new StrictReconfigCheck(table).remove(remove);
    if (risky.isPresent() || !remove.strict()) {
      return risky;
    }
    boolean voter = table.stream().anyMatch(m -> m.getID() == remove.id() && !m.getIsLearner());
    if (!voter || !isActive(remove.id())) {
      return Optional.empty(); // it takes no part in the quorum as it is
    }
    return healthyVoters() - 1 < 1 + (voters() - 1) / 2 ? UNHEALTHY : Optional.empty();
  }

  @Override
  public Optional<EtcdError> update(MemberChange.Update update) {
    return Optional.empty();
  }

  @Override
  public Optional<EtcdError> promote(MemberChange.Promote promote) {
    Optional<Member> member = table.stream().filter(m -> m.getID() == promote.id()).findFirst();
    if (member.isEmpty()) {
      return Optional.of(EtcdError.MEMBER_NOT_FOUND);
    }
    if (member.get().getIsLearner() && !group.inSync(promote.id())) {
      return Optional.of(EtcdError.LEARNER_NOT_READY);
    }
    return new StrictReconfigCheck(table).promote(promote);
  }

  private long voters() {
    return table.stream().filter(member -> !member.getIsLearner()).count();
  }

  private long healthyVoters() {
    return table.stream()
        .filter(member -> !member.getIsLearner() && isHealthy(member.getID()))
        .count();
  }

  private boolean isHealthy(long id) {
    return id == self || (isActive(id) && stable.test(id));
  }

  private boolean isActive(long id) {
    return id == self || (group.isConnected(id) && group.answers(id));
  }
}
