package io.tidemark.raftcore.ratis.election;

import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.LONG_TIMEOUT;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.SHORT_TIMEOUT;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.campaign;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.raiseTerm;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.startWithLeader;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.writeLog;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.testing.ToyCluster;
import io.tidemark.raftcore.testing.ToyNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a campaign begins and ends. */
@Timeout(120)
@Tag("slow")
final class CampaignTest {
  @TempDir Path directory;

  @ParameterizedTest(name = "entries: {0}")
  @ValueSource(ints = {0, 1})
  void candidateFollowsTheWinnerOfItsTerm(int entries) {
    try (ToyCluster cluster = new ToyCluster(directory, 3, LONG_TIMEOUT);
        FakeRaftPeer deposed = new FakeRaftPeer(cluster, 1, 1, 0);
        FakeRaftPeer rival = new FakeRaftPeer(cluster, 2, 2, 0)) {
      RatisNode node = startCandidate(cluster, 0);
      assertFalse(rival.requestVote(1, 0).join().getServerReply().getSuccess());
      assertEquals(2, deposed.append(1, 1, 5).join().getTerm());
      assertTrue(node.leadership().isCandidate());

      assertTrue(rival.append(1, 1, entries).join().getServerReply().getSuccess());

      assertFalse(node.leadership().isCandidate());
      assertEquals(cluster.peerId(2), node.leadership().leader());
      assertEquals(2, node.leadership().term());
      assertEquals(entries, node.group().lastIndex());
    }
  }

  @ParameterizedTest(name = "leader: {0}")
  @ValueSource(booleans = {false, true})
  void candidateOrLeaderVotesInALaterTerm(boolean leader) {
    try (ToyCluster cluster = new ToyCluster(directory, 2, LONG_TIMEOUT);
        FakeRaftPeer rival = new FakeRaftPeer(cluster, 1, 3, 0)) {
      if (leader) {
        startWithLeader(cluster);
      } else {
        startCandidate(cluster, 0);
      }
      RatisNode node = cluster.node(0);
      assertEquals(!leader, rival.grantsPreVote());
      assertEquals(2, node.leadership().term());

      assertTrue(rival.requestVote(2, 9).join().getServerReply().getSuccess());

      assertEquals(3, node.leadership().term());
      assertFalse(node.leadership().isLeader() || node.leadership().isCandidate());
    }
  }

  @Test
  void splitVoteIsDecidedInALaterTerm() {
    try (ToyCluster cluster = new ToyCluster(directory, 3, SHORT_TIMEOUT)) {
      ToyNetwork network = cluster.useNetwork();
      network.isolate(0);
      assertEquals(2, startCandidate(cluster, 0).leadership().term());
      assertEquals(2, startCandidate(cluster, 1).leadership().term());

      network.heal();

      assertEquals(1, cluster.append(0, "v"));
      assertTrue(cluster.stateMachine(0).applied().term() > 2);
    }
  }

  @Test
  void lateVoteDoesNotReinstateALeaderThatHasSteppedDown() {
    try (ToyCluster cluster = new ToyCluster(directory, 3)) {
      ToyNetwork network = cluster.useNetwork();
      int first = cluster.startAll().awaitLatestLeader();
      int slow = (first + 2) % 3;
      network.block((from, to) -> from == slow);
      cluster.transferLeadership(first, (first + 1) % 3);
      int leader = cluster.awaitLatestLeader();
      network.isolate(leader);
      await("CheckQuorum", () -> !cluster.leadership(leader).isLeader());
      long term = cluster.leadership(leader).term();

      network.connectOnly(Set.of(leader, slow));

      cluster.append(slow, "v");
      assertTrue(cluster.stateMachine(slow).applied().term() > term);
    }
  }

  @Test
  void longerLogWinsAgainstHigherTerm() {
    try (ToyCluster cluster = new ToyCluster(directory, 3, SHORT_TIMEOUT)) {
      ToyNetwork network = cluster.useNetwork();
      network.isolate(0);
      List.of(0, 1).forEach(cluster::start);
      try (FakeRaftPeer leader = new FakeRaftPeer(cluster, 2, 1, 1)) {
        assertEquals(1, leader.appendProposals("a", "b").getMatchIndex());
      }
      raiseTerm(cluster, 2, 0, 9);
      assertEquals(List.of(), cluster.stateMachine(1).lines());

      network.heal();

      // The winner commits the entries of term 1 without a new proposal.
      assertEquals(List.of("a", "b"), cluster.read(0));
      assertTrue(cluster.stateMachine(0).applied().term() > 9);
    }
  }

  @ParameterizedTest(name = "learner: {0}")
  @ValueSource(booleans = {false, true})
  void memberWithHigherTermRejoins(boolean learner) {
    try (ToyCluster cluster = new ToyCluster(directory, 1, SHORT_TIMEOUT).startAll()) {
      int member = cluster.startNewNode();
      if (learner) {
        cluster.configure(Set.of(0), Set.of(member));
      } else {
        int third = cluster.startNewNode();
        cluster.configure(Set.of(0, third), Set.of());
        cluster.configure(Set.of(0, third, member), Set.of());
      }
      cluster.committedIndex(member);

      raiseTerm(cluster, 0, member, 99);

      assertEquals(1, cluster.append(member, "v"));
      assertTrue(cluster.stateMachine(member).applied().term() > 99);
    }
  }

  /** It may have voted under a configuration that was truncated later. */
  @Test
  void newMemberWithHigherTermJoins() {
    try (ToyCluster cluster = new ToyCluster(directory, 1, SHORT_TIMEOUT).startAll()) {
      int member = cluster.startNewNode();
      raiseTerm(cluster, 0, member, 99);

      cluster.configure(Set.of(0, member), Set.of());

      assertEquals(1, cluster.append(member, "v"));
    }
  }

  @Test
  void followerThatAloneLosesTheLeaderCausesNoElection() {
    try (ToyCluster cluster = new ToyCluster(directory, 3, Duration.ofSeconds(2))) {
      ToyNetwork network = cluster.useNetwork();
      int leader = cluster.startAll().awaitLatestLeader();
      int follower = (leader + 1) % 3;
      long term = cluster.leadership(leader).term();

      network.block((from, to) -> from == leader && to == follower);
      await("a pre-vote", cluster.leadership(follower)::isCandidate);
      assertNull(cluster.leadership(follower).leader());
      network.heal();

      assertEquals(1, cluster.append(follower, "v"));
      assertEquals(term, cluster.leadership(follower).term());
      assertEquals(term, cluster.leadership(leader).readyLeaderTerm());
    }
  }

  @Test
  void onlyAVoterCampaignsAfterATimeout() {
    try (ToyCluster cluster = new ToyCluster(directory, 1, SHORT_TIMEOUT).startAll()) {
      RatisNode outsider = cluster.node(cluster.startNewNode());
      int learner = cluster.startNewNode();
      cluster.configure(Set.of(0), Set.of(learner));
      cluster.committedIndex(learner);

      cluster.abort(0);

      long endNanos = System.nanoTime() + 3 * SHORT_TIMEOUT.toNanos();
      await(
          "the last turn to pass",
          () -> {
            assertFalse(
                outsider.leadership().isCandidate() || cluster.leadership(learner).isCandidate());
            return System.nanoTime() - endNanos > 0;
          });
    }
  }

  /** The followers lack entries, have surplus ones, or both (Raft paper, section 5.3). */
  @Test
  void winnerOverwritesEveryKindOfDivergentLog() {
    int[][] logs = {
      {1, 1, 3, 3, 4}, {1}, {1, 1, 3, 3, 3, 3}, {1, 2, 2, 2, 2, 2, 2, 2}, {1, 1, 3, 3, 4, 4, 4}
    };
    try (ToyCluster cluster = new ToyCluster(directory, logs.length, LONG_TIMEOUT)) {
      ScenarioSteps.startConnected(cluster);
      for (int node = 0; node < logs.length; node++) {
        writeLog(cluster, node, logs[node]);
      }

      campaign(cluster, 0, 4);

      cluster.append(0, "v");
      for (int node = 0; node < logs.length; node++) {
        assertEquals(List.of("v"), cluster.read(node));
        assertEquals(cluster.stateMachine(0).applied(), cluster.stateMachine(node).applied());
        assertEquals(cluster.node(0).group().lastIndex(), cluster.node(node).group().lastIndex());
      }
    }
  }

  /** Starts a member that campaigns in term 2. */
  private static RatisNode startCandidate(ToyCluster cluster, int node) {
    cluster.start(node);
    writeLog(cluster, node, 1);
    campaign(cluster, node, 1);
    return cluster.node(node);
  }
}
