package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.cluster.MemberTable;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the initial members and the attributes that members publish. */
final class MemberTableTest {
  private static final Member A = StateMachineFixture.INITIAL_CLUSTER.initialMembers().get(1);
  private static final Member B = StateMachineFixture.INITIAL_CLUSTER.initialMembers().get(0);

  private final StateMachineFixture fixture = new StateMachineFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private List<Member> members() {
    try (ReadView view = fixture.store().view()) {
      return MemberTable.members(view);
    }
  }

  private OptionalLong clusterId() {
    try (ReadView view = fixture.store().view()) {
      return MemberTable.clusterId(view);
    }
  }

  @Test
  void newStoreHasNoMembersBeforeFirstEntry() {
    assertEquals(List.of(), members());
    assertEquals(OptionalLong.empty(), clusterId());
  }

  @Test
  void firstEntryWritesInitialMembers() {
    fixture.put("k", "1");
    assertEquals(List.of(A, B), members(), "ascending by unsigned id");
    assertEquals(OptionalLong.of(0xc1), clusterId());
  }

  @Test
  void firstEntryWithoutCommandsWritesInitialMembers() {
    fixture.advance();
    assertEquals(List.of(A, B), members());
    fixture.put("k", "1");
    assertEquals(2, fixture.store().revision());
  }

  @Test
  void initialClusterIsWrittenOnce() {
    fixture.advance();
    Member published = Member.newBuilder().setID(-5).setName("b").addClientURLs("c").build();
    fixture.apply(Command.of(m -> m.setPublishMember(published)));
    fixture.reopen();
    fixture.put("k", "1");
    assertEquals(List.of(A, B.toBuilder().setName("b").addClientURLs("c").build()), members());
  }

  @Test
  void aMemberPublishesNameAndClientUrlsOnly() {
    fixture.advance();
    Member first =
        Member.newBuilder()
            .setID(5)
            .setName("renamed")
            .addPeerURLs("http://elsewhere:1")
            .addClientURLs("http://a:2379")
            .addClientURLs("http://a:2381")
            .setIsLearner(true)
            .build();
    AppliedEntry applied = fixture.apply(Command.of(m -> m.setPublishMember(first)));
    assertEquals(List.of(new CommandResult.Success(ByteString.EMPTY, 1)), applied.results());
    assertEquals(List.of(), applied.batches());
    Member expected =
        A.toBuilder()
            .setName("renamed")
            .addClientURLs("http://a:2379")
            .addClientURLs("http://a:2381")
            .build();
    assertEquals(List.of(expected, B), members());

    Member second = Member.newBuilder().setID(5).setName("a").addClientURLs("http://a:1").build();
    fixture.apply(
        Command.put(TestRequests.put("k", "1")), Command.of(m -> m.setPublishMember(second)));
    assertEquals(
        List.of(
            expected.toBuilder().setName("a").clearClientURLs().addClientURLs("http://a:1").build(),
            B),
        members());
    assertEquals(2, fixture.store().revision());
  }

  /**
   * A member publishes at every start. That is not a membership change unless its flags have
   * changed.
   */
  @Test
  void publishingTheSameAgainChangesNothing() {
    fixture.advance();
    Member self = Member.newBuilder().setID(5).setName("a").addClientURLs("http://a:1").build();
    assertTrue(fixture.apply(Command.of(m -> m.setPublishMember(self))).membersChanged());
    AppliedEntry again = fixture.apply(Command.of(m -> m.setPublishMember(self)));
    assertFalse(again.membersChanged());
    assertEquals(List.of(new CommandResult.Success(ByteString.EMPTY, 1)), again.results());
    Member moved = self.toBuilder().clearClientURLs().addClientURLs("http://a:2").build();
    assertTrue(fixture.apply(Command.of(m -> m.setPublishMember(moved))).membersChanged());
  }

  @Test
  void forceNewClusterRemovesOtherMembers() {
    fixture.put("k", "1");
    Member self = Member.newBuilder().setID(5).addPeerURLs("http://other:1").build();
    fixture.stateMachine().forceNewCluster(1, 7, self, 0);
    assertEquals(List.of(A), members(), "the existing member row is kept");
    assertEquals(7, fixture.store().applied().index());
    assertEquals(2, fixture.store().revision());
    try (ReadView view = fixture.store().view()) {
      assertTrue(MemberTable.isRemoved(view, -5));
      assertEquals(List.of(), MemberTable.initialMembers(view));
      assertEquals(OptionalLong.of(0xc1), clusterId());
    }
  }

  @Test
  void forceNewClusterPromotesLearner() {
    Member self = Member.newBuilder().setID(6).addPeerURLs("http://c:1").setIsLearner(true).build();
    fixture.stateMachine().forceNewCluster(1, 1, self, 0);
    assertEquals(List.of(self.toBuilder().setIsLearner(false).build()), members());
    fixture.reopen();
    assertEquals(List.of(self.toBuilder().setIsLearner(false).build()), members());
  }

  @Test
  void rejectsPublishOfUnknownMember() {
    fixture.advance();
    assertEquals(
        EtcdError.MEMBER_NOT_FOUND,
        fixture.applyExpectingError(
            Command.of(m -> m.setPublishMember(Member.newBuilder().setID(6).build()))));
    assertEquals(List.of(A, B), members());
  }
}
