package io.tidemark.member.membership;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.logpb.AddMemberRequest;
import io.tidemark.api.logpb.ChangeMemberRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.statemachine.command.Command;
import java.util.List;
import java.util.Optional;

/**
 * Implements {@code --strict-reconfig-check}: rejects a membership change after which the started
 * voters would not form a quorum. A member has started once it has published its name. The
 * counterpart of etcd's {@code IsReadyToAddVotingMember} and related checks. Immutable. See also
 * etcd's {@code IsReadyToRemoveVotingMember} and {@code IsReadyToPromoteMember}.
 */
public record StrictReconfigCheck(List<Member> members) {
  private static final Optional<EtcdError> ALLOWED = Optional.empty();
  private static final Optional<EtcdError> NOT_ENOUGH_STARTED =
      Optional.of(EtcdError.MEMBER_NOT_ENOUGH_STARTED);

  public StrictReconfigCheck {
    members = List.copyOf(members);
  }

  /** Returns the error, or empty if the change is allowed or not strict. */
  public Optional<EtcdError> check(Command change) {
    InternalRaftRequest m = change.toMessage();
    return switch (change.kind()) {
      case MEMBER_ADD -> add(m.getMemberAdd());
      case MEMBER_REMOVE -> remove(m.getMemberRemove());
      case MEMBER_PROMOTE -> promote(m.getMemberPromote());
      default -> ALLOWED;
    };
  }

  private Optional<EtcdError> add(AddMemberRequest add) {
    if (!add.getStrict() || add.getMember().getIsLearner()) {
      return ALLOWED;
    }
    long voters = countVoters(0, false) + 1;
    long started = countVoters(0, true);
    // Allow growing from one voter to two; otherwise a single-member cluster could never grow.
    return voters == 2 && started == 1 ? ALLOWED : checkQuorum(voters, started);
  }

  private Optional<EtcdError> remove(ChangeMemberRequest remove) {
    long id = remove.getId();
    boolean learner = members.stream().anyMatch(m -> m.getID() == id && m.getIsLearner());
    if (learner) {
      return ALLOWED;
    }
    return remove.getStrict()
        ? checkQuorum(countVoters(id, false), countVoters(id, true))
        : ALLOWED;
  }

  /** Counts the learner as started, because it has caught up with the leader. */
  private Optional<EtcdError> promote(ChangeMemberRequest promote) {
    return promote.getStrict()
        ? checkQuorum(countVoters(0, false) + 1, countVoters(0, true) + 1)
        : ALLOWED;
  }

  /** Counts the voters other than {@code excludedId}; 0 excludes none. */
  private long countVoters(long excludedId, boolean startedOnly) {
    return members.stream()
        .filter(member -> !member.getIsLearner() && member.getID() != excludedId)
        .filter(member -> !startedOnly || !member.getName().isEmpty())
        .count();
  }

  private static Optional<EtcdError> checkQuorum(long voters, long started) {
    return started < voters / 2 + 1 ? NOT_ENOUGH_STARTED : ALLOWED;
  }
}
