package io.tidemark.member.membership;

import static io.tidemark.member.membership.ClusterMembershipTest.addUnchecked;
import static io.tidemark.member.membership.ClusterMembershipTest.applyChange;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.member.RaftMember;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.LeadershipTransferResult;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.statemachine.cluster.MemberChanges;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the leader's handling of members that joined as learners during its term. */
@Timeout(120)
@Tag("slow")
final class LearnerPromotionTest {
  private static final long B = 0xB0;
  private static final long C = 0xC0;
  private static final Duration READY = Duration.ofSeconds(30);

  @TempDir Path directory;

  private static RaftMember addLearner(TestCluster cluster, PeerInfo newMember) throws Exception {
    applyChange(cluster.member(0), addUnchecked(newMember, true));
    RaftMember member = cluster.join(newMember, cluster.initialMembers());
    assertTrue(member.awaitReady(READY));
    assertTrue(member.admin().isLearner());
    return member;
  }

  private static void promote(RaftMember member, long id) throws Exception {
    applyChange(member, MemberChanges.promote(id, true));
  }

  private static List<Long> ids(RaftMember member) {
    return TestCluster.memberTable(member).stream().map(Member::getID).toList();
  }

  @Test
  void promotedLearnerTakesOverFromRemovedLeader() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      cluster.putSync(0, "k", "1");
      RaftMember b = addLearner(cluster, cluster.allocateMember(B));
      promote(cluster.member(0), B);
      long initialMember = cluster.initialMembers().get(0).id();
      applyChange(cluster.member(0), MemberChanges.remove(initialMember, false));
      TestCluster.await(
          "the initial member to detect its removal",
          () -> cluster.removed.contains(initialMember));
      cluster.stop(0);
      assertEquals(3, cluster.putSync(1, "k", "2"));
      assertEquals(List.of(B), ids(b));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void promotedLearnerVotesAfterLeaderCrash() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      cluster.putSync(0, "k", "1");
      PeerInfo second = cluster.allocateMember(C);
      applyChange(cluster.member(0), addUnchecked(second, false));
      assertTrue(cluster.join(second, cluster.initialMembers()).awaitReady(READY));
      PeerInfo third = cluster.allocateMember(B);
      applyChange(cluster.member(0), addUnchecked(third, true));
      List<PeerInfo> others = List.of(cluster.initialMembers().get(0), second);
      assertTrue(cluster.join(third, others).awaitReady(READY));
      promote(cluster.member(0), B);
      assertEquals(0, cluster.awaitLeader(-1));
      cluster.abort(0);
      cluster.awaitLeader(0);
      assertEquals(3, cluster.putSync(1, "k", "2"));
      assertEquals("2", cluster.read(2, "k"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void learnerThatCannotCatchUpHoldsUpNoChange() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 2).startAll()) {
      PeerInfo learner = cluster.allocateMember(B);
      cluster.blockInbound(B);
      applyChange(cluster.member(0), addUnchecked(learner, true));
      RaftMember b = cluster.join(learner, cluster.initialMembers());
      int leader = cluster.awaitLeader(-1);
      long other = cluster.initialMembers().get(1 - leader).id();

      assertEquals(
          LeadershipTransferResult.DONE,
          cluster.member(leader).admin().transferLeadership(other).join());
      applyChange(cluster.member(leader), MemberChanges.remove(other, false));
      cluster.abort(1 - leader);

      assertEquals(2, cluster.putSync(leader, "k", "v"));
      cluster.heal();
      assertTrue(b.awaitReady(READY));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }
}
