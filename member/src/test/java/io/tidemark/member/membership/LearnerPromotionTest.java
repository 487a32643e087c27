package io.tidemark.member.membership;

import static io.tidemark.member.membership.ClusterMembershipTest.addUnchecked;
import static io.tidemark.member.membership.ClusterMembershipTest.applyChange;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.member.RaftMember;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.statemachine.cluster.MemberChange;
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
    MemberChange promote = new MemberChange.Promote(id, true);
    TestCluster.await(
        "the learner to catch up",
        () -> member.admin().validateMemberChange(promote).join().isEmpty());
    applyChange(member, promote);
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
      applyChange(cluster.member(0), new MemberChange.Remove(initialMember, false));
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

  /** Adding a member that is unreachable for the leader must not disturb an existing learner. */
  @Test
  void failedMemberAddDoesNotAffectLearner() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      cluster.putSync(0, "k", "1");
      RaftMember b = addLearner(cluster, cluster.allocateMember(B));
      PeerInfo third = cluster.allocateMember(C);
      applyChange(cluster.member(0), addUnchecked(third, false));
      cluster.blockInbound(C);
      List<PeerInfo> others =
          List.of(cluster.initialMembers().get(0), cluster.addedMembers().get(0));
      RaftMember c = cluster.join(third, others);
      TestCluster.await("the leader's messages to be dropped", () -> cluster.droppedMessages() > 0);
      // Ratis aborts the change after its staging timeout; the reconciler then retries it.
      long until = System.nanoTime() + Duration.ofMillis(7_500).toNanos();
      long revision = 0;
      while (System.nanoTime() - until < 0) {
        revision = cluster.putSync(0, "k", "meanwhile");
      }
      cluster.awaitRevision(1, revision);
      cluster.heal();
      assertTrue(c.awaitReady(READY));
      assertEquals(revision + 1, cluster.putSync(2, "k", "2"));
      cluster.awaitRevision(1, revision + 1);
      assertTrue(b.admin().isLearner());
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }
}
