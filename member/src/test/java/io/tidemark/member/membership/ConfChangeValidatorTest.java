package io.tidemark.member.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests which membership changes the leader rejects, and the order of its checks. */
final class ConfChangeValidatorTest {
  private static final Optional<EtcdError> ALLOWED = Optional.empty();

  private static Member voter(long id) {
    return Member.newBuilder().setID(id).setName("m" + id).build();
  }

  private static Member unstarted(long id) {
    return Member.newBuilder().setID(id).build();
  }

  private static Member learner(long id) {
    return voter(id).toBuilder().setIsLearner(true).build();
  }

  /** A group whose leader is member 1. */
  private record FakeGroup(Set<Long> active, Set<Long> synced) implements ReadOnlyReplicationGroup {
    @Override
    public boolean isLeaderReady() {
      return true;
    }

    @Override
    public boolean isRecentlyActive(long id) {
      return active.contains(id);
    }

    @Override
    public long lastIndex() {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean hasReplicated(long id, long index) {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isCaughtUp(long id) {
      return synced.contains(id);
    }
  }

  private static Optional<EtcdError> validate(Command change, Set<Long> active, Member... table) {
    return validate(change, active, active, table);
  }

  private static Optional<EtcdError> validate(
      Command change, Set<Long> active, Set<Long> stable, Member... table) {
    return new ConfChangeValidator(
            1, new FakeGroup(active, Set.of(9L)), stable::contains, List.of(table))
        .check(change);
  }

  private static Optional<EtcdError> error(EtcdError error) {
    return Optional.of(error);
  }

  private static Command add(boolean learner, boolean strict) {
    return MemberChanges.add(Member.newBuilder().setID(8).setIsLearner(learner).build(), strict, 1);
  }

  private static Command remove(long id) {
    return MemberChanges.remove(id, true);
  }

  @Test
  void addRequiresActiveQuorumOfEnlargedCluster() {
    assertEquals(ALLOWED, validate(add(false, true), Set.of(), voter(1)));
    assertEquals(ALLOWED, validate(add(false, true), Set.of(2L), voter(1), voter(2)));
    for (boolean learner : List.of(false, true)) {
      assertEquals(
          error(EtcdError.UNHEALTHY), validate(add(learner, true), Set.of(), voter(1), voter(2)));
      assertEquals(ALLOWED, validate(add(learner, false), Set.of(), voter(1), voter(2)));
    }
    assertEquals(ALLOWED, validate(add(false, true), Set.of(2L), voter(1), voter(2), learner(3)));
    Member[] five = {voter(1), voter(2), voter(3), voter(4), voter(5)};
    assertEquals(ALLOWED, validate(add(true, true), Set.of(2L, 3L, 4L), five));
    assertEquals(error(EtcdError.UNHEALTHY), validate(add(true, true), Set.of(2L, 3L), five));
    assertEquals(
        ALLOWED,
        validate(add(false, true), Set.of(2L, 3L), voter(1), voter(2), voter(3), unstarted(4)));
    assertEquals(
        error(EtcdError.UNHEALTHY),
        validate(add(false, true), Set.of(2L), voter(1), voter(2), voter(3)));
    assertEquals(
        error(EtcdError.MEMBER_NOT_ENOUGH_STARTED),
        validate(add(false, true), Set.of(), voter(1), unstarted(2)));
  }

  @Test
  void removeRequiresActiveQuorumOfRemainingMembers() {
    Member[] three = {voter(1), voter(2), voter(3)};
    assertEquals(ALLOWED, validate(remove(3), Set.of(2L, 3L), three));
    assertEquals(
        ALLOWED, validate(remove(3), Set.of(2L), three), "an inactive member can be removed");
    assertEquals(error(EtcdError.UNHEALTHY), validate(remove(2), Set.of(2L), three));
    assertEquals(error(EtcdError.UNHEALTHY), validate(remove(1), Set.of(2L), three), "itself");
    assertEquals(ALLOWED, validate(MemberChanges.remove(2, false), Set.of(2L), three));
    assertEquals(ALLOWED, validate(remove(2), Set.of(2L), voter(1), voter(2)));
    assertEquals(ALLOWED, validate(remove(9), Set.of(), voter(1), learner(9)));
    assertEquals(
        error(EtcdError.MEMBER_NOT_ENOUGH_STARTED),
        validate(remove(2), Set.of(2L), voter(1), voter(2), unstarted(3)));
    assertEquals(ALLOWED, validate(remove(3), Set.of(2L), voter(1), voter(2), unstarted(3)));
  }

  @Test
  void onlyStablePeersCountTowardsTheQuorum() {
    Member[] three = {voter(1), voter(2), voter(3)};
    Set<Long> both = Set.of(2L, 3L);
    for (Command change : List.of(add(false, true), add(true, true), remove(2), remove(3))) {
      assertEquals(error(EtcdError.UNHEALTHY), validate(change, both, Set.of(2L), three));
      assertEquals(ALLOWED, validate(change, both, both, three));
    }
    assertEquals(error(EtcdError.UNHEALTHY), validate(add(true, true), Set.of(2L), both, three));
    assertEquals(
        ALLOWED,
        validate(remove(3), Set.of(2L), Set.of(), three),
        "an inactive member can be removed");
    assertEquals(ALLOWED, validate(add(false, false), both, Set.of(), three));
  }

  @Test
  void promoteRequiresCaughtUpLearner() {
    assertEquals(
        error(EtcdError.MEMBER_NOT_FOUND),
        validate(MemberChanges.promote(8, true), Set.of(), voter(1)));
    assertEquals(
        error(EtcdError.LEARNER_NOT_READY),
        validate(MemberChanges.promote(8, true), Set.of(), voter(1), learner(8)));
    assertEquals(ALLOWED, validate(MemberChanges.promote(9, true), Set.of(), voter(1), learner(9)));
    assertEquals(
        error(EtcdError.MEMBER_NOT_ENOUGH_STARTED),
        validate(
            MemberChanges.promote(9, true),
            Set.of(),
            voter(1),
            learner(9),
            unstarted(2),
            unstarted(3)));
  }
}
