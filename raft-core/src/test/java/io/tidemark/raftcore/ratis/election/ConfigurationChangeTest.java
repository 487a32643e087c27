package io.tidemark.raftcore.ratis.election;

import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.LONG_TIMEOUT;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.campaign;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.startWithLeader;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.testing.ToyCluster;
import io.tidemark.raftcore.testing.ToyNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests changes to a configuration of three voters, of which member 0 leads term 2. */
@Timeout(120)
@SuppressWarnings("NullAway.Init")
@Tag("slow")
final class ConfigurationChangeTest {
  private ToyCluster cluster;
  private ToyNetwork network;

  @BeforeEach
  void start(@TempDir Path directory) {
    cluster = new ToyCluster(directory, 3, ToyCluster.SMALL_LIMITS, LONG_TIMEOUT);
    network = cluster.useNetwork();
    startWithLeader(cluster);
  }

  @AfterEach
  void stop() {
    List<String> fatalErrors = List.copyOf(cluster.fatalErrors);
    cluster.close();
    assertEquals(List.of(), fatalErrors);
  }

  @Test
  void membersComeAndGoWithoutAnElection() {
    int voter = cluster.startNewNode();
    int learner = cluster.startNewNode();

    changeTo(Set.of(0, 1, 2, voter), Set.of());
    changeTo(Set.of(0, 1, 2, voter), Set.of(learner));
    changeTo(Set.of(0, 1, voter), Set.of(learner));
    changeTo(Set.of(0, 1, voter), Set.of());

    assertEquals(2, cluster.node(0).readyLeaderTerm());
  }

  /** Members 0 and 1 are a majority of the three voters, but not of the four. */
  @ParameterizedTest(name = "promotion: {0}")
  @ValueSource(booleans = {true, false})
  void jointConsensusNeedsBothMajoritiesAndExcludesOtherChanges(boolean promotion) {
    int subject = cluster.startNewNode();
    Set<Integer> three = Set.of(0, 1, 2);
    Set<Integer> four = Set.of(0, 1, 2, subject);
    changeTo(promotion ? three : four, promotion ? Set.of(subject) : Set.of());
    Set<Integer> target = promotion ? four : three;
    RatisNode leader = cluster.node(0);
    ReplicationGroup group = leader.group();
    long committed = leader.commitIndex();

    network.connectOnly(Set.of(0, 1));
    var change = group.setConfiguration(cluster.ids(target), Set.of());
    await("joint consensus", () -> group.hasReplicated(cluster.id(1), committed + 1));
    var proposal = leader.submit(ByteString.copyFromUtf8("v"));
    await("the proposal", () -> group.hasReplicated(cluster.id(1), committed + 2));

    assertFalse(group.setConfiguration(cluster.ids(Set.of(0, 1)), Set.of()).join());
    assertEquals(
        LeadershipTransferResult.TIMED_OUT,
        leader
            .leadershipTransfers()
            .transferLeadership(cluster.peerId(1), Duration.ofMillis(100))
            .join());
    assertEquals(committed, leader.commitIndex());

    network.heal();
    assertTrue(change.join());
    assertEquals(SubmitResult.APPLIED, proposal.join());
    assertConfiguration(1, target, Set.of());
  }

  @Test
  void snapshotTellsALearnerOfItsPromotionAndOfOtherLearners() {
    int promoted = cluster.startNewNode();
    int learner = cluster.startNewNode();
    cluster.configure(Set.of(0, 1, 2), Set.of(promoted));
    cluster.committedIndex(promoted);
    cluster.stop(promoted);
    Set<Integer> voters = Set.of(0, 1, 2, promoted);
    cluster.configure(voters, Set.of(learner));
    cluster.appendUntilPurged(0, cluster.committedIndex(0) + 1);

    cluster.start(promoted);

    assertConfiguration(promoted, voters, Set.of(learner));
    assertEquals(1, cluster.stateMachine(promoted).restores());
    assertTrue(cluster.node(0).group().transferLeadership(Set.of(cluster.id(promoted))).join());
  }

  @Test
  void snapshotCarriesAJointConfiguration() {
    cluster.stop(2);
    cluster.appendUntilPurged(0, cluster.committedIndex(0) + 1);
    // Only the snapshot can deliver the configuration, and the change cannot commit.
    CodeInjectionForTesting.put(
        "RaftServerImpl.appendEntries",
        (local, remote, request) -> {
          if (((AppendEntriesRequestProto) request[1]).getEntriesCount() > 0) {
            throw new IllegalStateException("dropped");
          }
          return false;
        });
    ReplicationGroup group = cluster.node(0).group();
    var unused = group.setConfiguration(cluster.ids(Set.of(0, 2)), Set.of());
    await("joint consensus", () -> !group.confState().isStable());

    cluster.start(2);

    await("the snapshot", () -> cluster.stateMachine(2).restores() > 0);
    await("its configuration", () -> !cluster.node(2).group().confState().isStable());
    assertEquals(group.confState(), cluster.node(2).group().confState());
  }

  @Test
  void leaderThatIsBeingRemovedDoesNotCountItself() {
    network.block((from, to) -> to == 0 || (from == 0 && to == 1));
    long joint = cluster.node(0).group().lastIndex() + 1;
    var unused = cluster.node(0).group().setConfiguration(cluster.ids(Set.of(0, 1)), Set.of());
    await("joint consensus", () -> cluster.node(2).group().lastIndex() == joint);
    // Member 1 votes, but acknowledges no entry.
    String silent = cluster.peerId(1);
    CodeInjectionForTesting.put(
        "RaftServerImpl.appendEntries",
        (local, remote, request) -> {
          if (local.toString().equals(silent) && remote.toString().equals(cluster.peerId(2))) {
            throw new IllegalStateException("dropped");
          }
          return false;
        });
    campaign(cluster, 2, 2);
    await("the vote", () -> cluster.node(1).term() == 3);
    network.heal();

    RatisNode leader = cluster.node(2);
    await("its first entry", () -> leader.group().hasReplicated(cluster.id(0), joint + 1));
    assertFalse(leader.group().setConfiguration(cluster.ids(Set.of(0)), Set.of()).join());
    assertEquals(joint - 1, leader.commitIndex());
  }

  private void changeTo(Set<Integer> voters, Set<Integer> learners) {
    assertTrue(
        cluster
            .node(0)
            .group()
            .setConfiguration(cluster.ids(voters), cluster.ids(learners))
            .join());
    voters.forEach(node -> assertConfiguration(node, voters, learners));
    learners.forEach(node -> assertConfiguration(node, voters, learners));
  }

  private void assertConfiguration(int node, Set<Integer> voters, Set<Integer> learners) {
    cluster.committedIndex(node);
    assertEquals(
        new ConfState(cluster.ids(voters), cluster.ids(learners), Set.of()),
        cluster.node(node).group().confState());
  }
}
