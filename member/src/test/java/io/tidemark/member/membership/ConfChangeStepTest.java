package io.tidemark.member.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.raftcore.ConfState;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the single steps that move the Raft configuration towards the member table. */
final class ConfChangeStepTest {
  private static final long A = 1;
  private static final long B = -2;
  private static final long C = 3;

  private static Member voter(long id) {
    return Member.newBuilder().setID(id).build();
  }

  private static Member learner(long id) {
    return Member.newBuilder().setID(id).setIsLearner(true).build();
  }

  private static ConfChangeStep step(ConfState current, List<Member> table, Set<Long> running) {
    return ConfChangeStep.next(A, current, table, running);
  }

  private static ConfState voters(Long... ids) {
    return new ConfState(Set.of(ids), Set.of(), Set.of());
  }

  private static ConfChangeStep change(Set<Long> voters, Set<Long> learners) {
    return new ConfChangeStep.SetConfiguration(voters, learners);
  }

  @Test
  void doesNothingWhenConfigurationMatchesTable() {
    assertEquals(
        new ConfChangeStep.AwaitMembers(List.of()),
        step(voters(A, B), List.of(voter(A), voter(B)), Set.of(C)));
  }

  @Test
  void addsMemberOnceItIsRunning() {
    List<Member> table = List.of(voter(A), voter(C), voter(B));
    assertEquals(new ConfChangeStep.AwaitMembers(List.of(C, B)), step(voters(A), table, Set.of()));
    assertEquals(change(Set.of(A, B), Set.of()), step(voters(A), table, Set.of(B)));
    assertEquals(change(Set.of(A, C), Set.of()), step(voters(A), table, Set.of(B, C)));
    assertEquals(
        change(Set.of(A), Set.of(C)), step(voters(A), List.of(voter(A), learner(C)), Set.of(C)));
  }

  @Test
  void removesBeforeAdding() {
    assertEquals(
        change(Set.of(A), Set.of()),
        step(
            new ConfState(Set.of(A, B), Set.of(7L), Set.of()),
            List.of(voter(A), voter(C)),
            Set.of(C)));
  }

  @Test
  void learnersArePromotedOneByOne() {
    ConfState current = new ConfState(Set.of(A), Set.of(C, 4L, 5L), Set.of());
    List<Member> table = List.of(voter(A), voter(C), voter(4), learner(5));
    assertEquals(change(Set.of(A, C), Set.of(4L, 5L)), step(current, table, Set.of()));
  }

  @Test
  void eachStepChangesOneVoter() {
    List<Member> table = List.of(voter(A), voter(4));
    ConfState both = new ConfState(Set.of(A, B, C), Set.of(4L), Set.of());
    assertEquals(change(Set.of(A, C), Set.of(4L)), step(both, table, Set.of()));
    ConfState one = new ConfState(Set.of(A, C), Set.of(4L), Set.of());
    assertEquals(change(Set.of(A), Set.of(4L)), step(one, table, Set.of()));
    ConfState none = new ConfState(Set.of(A), Set.of(4L), Set.of());
    assertEquals(change(Set.of(A, 4L), Set.of()), step(none, table, Set.of()));
  }

  @Test
  void removedLeaderTransfersLeadershipFirst() {
    assertEquals(
        new ConfChangeStep.TransferLeadership(Set.of(B, C)),
        step(voters(A, B, C), List.of(voter(C), voter(B)), Set.of()));
    assertEquals(change(Set.of(A, C), Set.of()), step(voters(A), List.of(voter(C)), Set.of(C)));
    assertEquals(
        new ConfChangeStep.AwaitMembers(List.of(C)), step(voters(A), List.of(voter(C)), Set.of()));
  }
}
