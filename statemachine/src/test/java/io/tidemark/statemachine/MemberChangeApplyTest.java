package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberAddResponse;
import io.tidemark.api.etcdserverpb.MemberPromoteResponse;
import io.tidemark.api.etcdserverpb.MemberRemoveResponse;
import io.tidemark.api.etcdserverpb.MemberUpdateResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.cluster.MemberTable;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests applying membership changes: their effects, and each error in etcd's order. */
final class MemberChangeApplyTest {
  private static final long A = 5;
  private static final long B = -5;
  private static final long C = 7;

  private final StateMachineFixture fixture = new StateMachineFixture();

  /** Bootstraps two voters: {@code a} has started and {@code b} has not. */
  @BeforeEach
  void bootstrap() {
    fixture.advance();
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private static Member member(long id, String url, boolean learner) {
    return Member.newBuilder().setID(id).addPeerURLs(url).setIsLearner(learner).build();
  }

  private static Command voter(long id, String url) {
    return change(MemberChanges.add(member(id, url, false), true, 1));
  }

  private static Command learner(long id, String url) {
    return change(MemberChanges.add(member(id, url, true), true, 1));
  }

  private static Command remove(long id) {
    return change(MemberChanges.remove(id, true));
  }

  private static Command removeNonStrict(long id) {
    return change(MemberChanges.remove(id, false));
  }

  private static Command update(long id, String... urls) {
    return change(MemberChanges.update(id, List.of(urls)));
  }

  private static Command promote(long id) {
    return change(MemberChanges.promote(id, true));
  }

  private static Command change(Command change) {
    return change;
  }

  private void publish(long id, String name) {
    AppliedEntry applied =
        fixture.apply(
            Command.of(
                m -> m.setPublishMember(Member.newBuilder().setID(id).setName(name).build())));
    assertTrue(applied.membersChanged());
  }

  private CommandResult applyOk(Command command) {
    AppliedEntry applied = fixture.apply(command);
    assertTrue(applied.membersChanged());
    assertEquals(List.of(), applied.batches());
    return applied.results().get(0);
  }

  private List<Member> members() {
    try (ReadView view = fixture.store().view()) {
      return MemberTable.members(view);
    }
  }

  private List<Long> ids() {
    return members().stream().map(Member::getID).toList();
  }

  private boolean isRemoved(long id) {
    try (ReadView view = fixture.store().view()) {
      return MemberTable.isRemoved(view, id);
    }
  }

  @Test
  void aVoterIsAdded() {
    publish(B, "b");
    Member newMember = member(C, "http://c:2380", false);
    MemberAddResponse response =
        StateMachineFixture.parse(applyOk(voter(C, "http://c:2380")), MemberAddResponse::parseFrom);
    assertFalse(response.hasHeader());
    assertEquals(newMember, response.getMember());
    assertEquals(members(), response.getMembersList());
    assertEquals(List.of(A, C, B), ids());
    assertEquals(newMember, members().get(1));
  }

  @Test
  void aLearnerIsAddedAndPromoted() {
    publish(B, "b");
    MemberAddResponse added =
        StateMachineFixture.parse(
            applyOk(learner(C, "http://c:2380")), MemberAddResponse::parseFrom);
    assertTrue(added.getMember().getIsLearner());
    assertTrue(members().get(1).getIsLearner());
    MemberPromoteResponse promoted =
        StateMachineFixture.parse(applyOk(promote(C)), MemberPromoteResponse::parseFrom);
    assertEquals(members(), promoted.getMembersList());
    assertEquals(member(C, "http://c:2380", false), members().get(1));
  }

  @Test
  void removedMemberIdCannotBeReused() {
    publish(B, "b");
    MemberRemoveResponse response =
        StateMachineFixture.parse(applyOk(remove(B)), MemberRemoveResponse::parseFrom);
    assertEquals(List.of(A), response.getMembersList().stream().map(Member::getID).toList());
    assertEquals(List.of(A), ids());
    assertTrue(isRemoved(B));
    assertFalse(isRemoved(A));
    fixture.reopen();
    assertEquals(
        EtcdError.MEMBER_NOT_FOUND, fixture.applyExpectingError(voter(B, "http://new:2380")));
    assertEquals(EtcdError.MEMBER_NOT_FOUND, fixture.applyExpectingError(remove(B)));
    assertEquals(
        EtcdError.MEMBER_NOT_FOUND, fixture.applyExpectingError(update(B, "http://new:2380")));
    assertEquals(EtcdError.MEMBER_NOT_FOUND, fixture.applyExpectingError(promote(B)));
    assertEquals(
        EtcdError.MEMBER_NOT_FOUND,
        fixture.applyExpectingError(
            Command.of(
                m -> m.setPublishMember(Member.newBuilder().setID(B).setName("b").build()))));
    applyOk(voter(C, "http://b:2380"));
    assertEquals(List.of(A, C), ids());
  }

  @Test
  void updateReplacesPeerUrlsVerbatim() {
    MemberUpdateResponse response =
        StateMachineFixture.parse(
            applyOk(update(A, "http://x:1", "odd")), MemberUpdateResponse::parseFrom);
    assertEquals(members(), response.getMembersList());
    assertEquals(List.of("http://x:1", "odd"), members().get(0).getPeerURLsList());
    assertEquals("a", members().get(0).getName());
    applyOk(update(A, "odd"));
    assertEquals(List.of("odd"), members().get(0).getPeerURLsList());
  }

  @Test
  void rejectsInvalidMemberChanges() {
    publish(B, "b");
    assertEquals(EtcdError.MEMBER_EXIST, fixture.applyExpectingError(voter(A, "http://a:2380")));
    assertEquals(EtcdError.PEER_URL_EXIST, fixture.applyExpectingError(voter(C, "http://a:2380")));
    assertEquals(
        EtcdError.PEER_URL_EXIST, fixture.applyExpectingError(learner(C, "http://b:2380")));
    assertEquals(EtcdError.PEER_URL_EXIST, fixture.applyExpectingError(update(A, "http://b:2380")));
    assertEquals(
        EtcdError.MEMBER_NOT_FOUND, fixture.applyExpectingError(update(C, "http://b:2380")));
    assertEquals(EtcdError.MEMBER_NOT_FOUND, fixture.applyExpectingError(remove(C)));
    assertEquals(EtcdError.MEMBER_NOT_FOUND, fixture.applyExpectingError(promote(C)));
    assertEquals(EtcdError.MEMBER_NOT_LEARNER, fixture.applyExpectingError(promote(A)));
    applyOk(learner(C, "http://c:2380"));
    assertEquals(
        EtcdError.PEER_URL_EXIST, fixture.applyExpectingError(learner(8, "http://c:2380")));
    assertEquals(
        EtcdError.TOO_MANY_LEARNERS, fixture.applyExpectingError(learner(8, "http://d:2380")));
    applyOk(change(MemberChanges.add(member(8, "http://d:2380", true), true, 2)));
    assertEquals(List.of(A, C, 8L, B), ids());
  }

  @Test
  void readReplicasAreNeitherPromotedNorCountedAsLearners() {
    applyOk(readReplica(C, "http://c:2380"));
    applyOk(learner(8, "http://d:2380"));
    applyOk(readReplica(-9, "http://e:2380"));
    assertEquals(member(C, "http://c:2380", true), members().get(1));
    assertEquals(
        EtcdError.TOO_MANY_LEARNERS, fixture.applyExpectingError(learner(10, "http://f:2380")));
    assertEquals(
        EtcdError.PEER_URL_EXIST, fixture.applyExpectingError(readReplica(10, "http://c:2380")));
    assertEquals(EtcdError.READ_REPLICA_NOT_PROMOTABLE, fixture.applyExpectingError(promote(C)));
    assertEquals(Set.of(C, -9L), readReplicas());
    applyOk(remove(C));
    assertEquals(Set.of(-9L), readReplicas());
    applyOk(remove(-9));
    assertEquals(Set.of(), readReplicas());
  }

  @Test
  void forcingANewClusterMakesAReadReplicaTheOnlyVoter() {
    applyOk(readReplica(C, "http://c:2380"));
    applyOk(readReplica(8, "http://d:2380"));
    Member self = member(C, "http://c:2380", false);
    fixture.stateMachine().forceNewCluster(9, 99, self, 0);
    assertEquals(List.of(self), members());
    assertEquals(Set.of(), readReplicas());
  }

  private static Command readReplica(long id, String url) {
    return change(MemberChanges.addReadReplica(member(id, url, false)));
  }

  private Set<Long> readReplicas() {
    try (ReadView view = fixture.store().view()) {
      return MemberTable.readReplicas(view);
    }
  }

  /** The leader has made the strict check, and the entry has changed the quorum. */
  @Test
  void unstartedVotersBlockNoChange() {
    applyOk(voter(C, "http://c:2380"));
    applyOk(learner(8, "http://d:2380"));
    applyOk(promote(8));
    applyOk(remove(A));
    assertEquals(List.of(C, 8L, B), ids());
  }

  @Test
  void lastVoterIsNeverRemoved() {
    applyOk(learner(C, "http://c:2380"));
    applyOk(remove(B));
    assertEquals(
        EtcdError.MEMBER_NOT_ENOUGH_STARTED, fixture.applyExpectingError(removeNonStrict(A)));
    applyOk(remove(C));
    assertEquals(List.of(A), ids());
  }

  @Test
  void rejectedChangeLeavesMemberTableUnchanged() {
    AppliedEntry applied = fixture.apply(remove(8), Command.put(TestRequests.put("k", "v")));
    assertFalse(applied.membersChanged());
    assertEquals(List.of(A, B), ids());
  }

  @Test
  void changesOfOneEntryBuildOnEachOther() {
    fixture.apply(remove(B), voter(C, "http://b:2380"));
    assertEquals(List.of(A, C), ids());
  }

  @Test
  void batchesOfRemovedMemberAreDroppedAndSkipped() {
    BatchId early = new BatchId(B, 1, 0);
    Command put = Command.put(TestRequests.put("k", "v"));
    fixture.applyWithId(early, List.of(put));
    applyOk(remove(B));
    for (BatchId late : List.of(early, new BatchId(B, 1, 1), new BatchId(B, 2, 0))) {
      assertEquals(
          AppliedEntry.unchanged(late, List.of()), fixture.applyWithId(late, List.of(put)));
      fixture.reopen();
    }
    assertEquals(2, fixture.store().revision());
    try (ReadView view = fixture.store().view()) {
      assertEquals(Optional.empty(), ProposalDeduplicator.results(view, early));
    }
  }

  @Test
  void aMemberMayRemoveItself() {
    BatchId own = new BatchId(B, 1, 0);
    AppliedEntry applied = fixture.applyWithId(own, List.of(remove(B)));
    StateMachineFixture.parse(applied.results().get(0), MemberRemoveResponse::parseFrom);
    assertEquals(
        AppliedEntry.unchanged(own, List.of()), fixture.applyWithId(own, List.of(remove(B))));
  }

  @Test
  void initialMembersAreUnaffectedByMemberChanges() {
    publish(B, "b");
    applyOk(remove(B));
    try (ReadView view = fixture.store().view()) {
      assertEquals(
          Stream.of(A, B).toList(),
          MemberTable.initialMembers(view).stream().map(Member::getID).toList());
      assertEquals("", MemberTable.initialMembers(view).get(1).getName());
    }
  }
}
