package io.tidemark.raftcore.ratis.election;

import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.LONG_TIMEOUT;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.campaign;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.startWithLeader;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.testing.ToyCluster;
import io.tidemark.raftcore.testing.ToyNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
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

    assertEquals(2, cluster.leadership(0).readyLeaderTerm());
  }

  /** Members 0 and 1 are a majority of the three voters, but not of the four. */
  @ParameterizedTest(name = "addition: {0}")
  @ValueSource(booleans = {true, false})
  void previousConfigurationCommitsAChange(boolean addition) {
    int subject = cluster.allocateNode();
    Set<Integer> three = Set.of(0, 1, 2);
    Set<Integer> four = Set.of(0, 1, 2, subject);
    cluster.configure(addition ? three : four, Set.of());
    cluster.committedIndex(2);
    RatisNode leader = cluster.node(0);
    network.connectOnly(Set.of(0, 1));

    long index = cluster.beginChange(0, addition ? four : three, Set.of()).orElseThrow();
    if (addition) {
      await("the change", () -> cluster.stateMachine(0).applied().index() == index);
    }
    var proposal = leader.submit(ByteString.copyFromUtf8("v"));
    await("the proposal", () -> leader.group().hasReplicated(cluster.id(1), index + 1));
    assertEquals(addition ? index : index - 1, leader.entries().commitIndex());
    assertEquals(cluster.confState(addition ? four : three, Set.of()), cluster.node(1).confState());

    network.heal();
    assertEquals(SubmitResult.APPLIED, proposal.join());
  }

  @Test
  void changesAreMadeOneAtATime() {
    network.isolate(0);
    assertThrows(IllegalArgumentException.class, () -> cluster.beginChange(0, Set.of(0), Set.of()));
    assertTrue(cluster.beginChange(1, Set.of(0, 1), Set.of()).isEmpty(), "a follower");

    assertTrue(cluster.beginChange(0, Set.of(0, 1), Set.of()).isPresent());

    assertTrue(cluster.beginChange(0, Set.of(0, 2), Set.of()).isEmpty());
  }

  @Test
  void entriesBehindARemovalCommitWithoutTheRemovedMember() {
    changeTo(Set.of(0, 1), Set.of());
    network.block((from, to) -> from == 1);
    long index = cluster.beginChange(0, Set.of(0), Set.of()).orElseThrow();
    await("the change", () -> cluster.node(1).group().lastIndex() == index);
    network.block((from, to) -> to == 1);
    var proposal = cluster.node(0).submit(ByteString.copyFromUtf8("v"));

    network.blockOnly((from, to) -> to == 1);

    assertEquals(SubmitResult.APPLIED, proposal.join());
  }

  @Test
  void truncationRestoresThePreviousConfiguration() {
    network.isolate(0);
    assertTrue(cluster.beginChange(0, Set.of(0, 1), Set.of()).isPresent());
    assertEquals(cluster.confState(Set.of(0, 1), Set.of()), cluster.node(0).confState());

    try (FakeRaftPeer next = new FakeRaftPeer(cluster, 1, 3, 0)) {
      long index = cluster.node(0).group().lastIndex();
      await("the truncation", () -> next.append(2, index, index).join().getMatchIndex() == index);
    }

    assertEquals(cluster.initialCluster(), cluster.node(0).confState());
  }

  /** Ratis forgets every configuration from the first index of a request on. */
  @Test
  void duplicateOfAnEarlierEntryKeepsTheConfiguration() {
    network.block((from, to) -> to == 0);
    var unused = cluster.node(0).submit(ByteString.copyFromUtf8("v"));
    long index = cluster.beginChange(0, Set.of(0, 1), Set.of()).orElseThrow();
    await("the change", () -> cluster.node(1).group().lastIndex() == index);

    try (FakeRaftPeer leader = new FakeRaftPeer(cluster, 0, 2, 1)) {
      assertTrue(leader.resend(index - 1).getServerReply().getSuccess());
    }

    assertEquals(cluster.confState(Set.of(0, 1), Set.of()), cluster.node(1).confState());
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
    assertTrue(cluster.transferLeadership(0, promoted));
  }

  @Test
  void snapshotCarriesNoLaterConfiguration() {
    cluster.stop(2);
    cluster.appendUntilPurged(0, cluster.committedIndex(0) + 1);
    dropEntries((local, remote) -> true);
    assertTrue(cluster.beginChange(0, Set.of(0, 2), Set.of()).isPresent());

    cluster.start(2);

    await("the snapshot", () -> cluster.stateMachine(2).restores() > 0);
    await("its configuration", () -> !cluster.node(2).confState().equals(ConfState.NONE));
    assertEquals(cluster.initialCluster(), cluster.node(2).confState());
  }

  @Test
  void leaderThatRemovesItselfStepsDown() {
    long startNanos = System.nanoTime();

    cluster.configure(Set.of(1, 2), Set.of());

    assertFalse(cluster.leadership(0).isLeader());
    assertTrue(cluster.node(0).isRunning());
    assertEquals(1, cluster.append(1, "v"));
    Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
    assertTrue(took.compareTo(LONG_TIMEOUT) < 0, "the others waited for an election timeout");
  }

  @Test
  void leaderThatWasElectedDuringItsRemovalDoesNotCountItself() {
    network.block((from, to) -> to == 0 || (from == 0 && to == 1));
    long index = cluster.beginChange(0, Set.of(0, 1), Set.of()).orElseThrow();
    await("the change", () -> cluster.node(2).group().lastIndex() == index);
    // Member 1 votes, but acknowledges no entry.
    dropEntries(
        (local, remote) -> local.equals(cluster.peerId(1)) && remote.equals(cluster.peerId(2)));
    ScenarioSteps.raiseTerm(cluster, 1, 0, 3); // so that member 0 commits nothing
    campaign(cluster, 2, 2);
    await("the vote", () -> cluster.leadership(1).term() == 3);
    network.heal();

    RatisNode leader = cluster.node(2);
    await("its first entry", () -> leader.group().hasReplicated(cluster.id(0), index + 1));
    assertEquals(index - 1, leader.entries().commitIndex());

    dropEntries((local, remote) -> false);
    await("its removal", () -> cluster.stateMachine(2).applied().index() == index + 1);
    assertFalse(leader.leadership().isLeader());
  }

  private static void dropEntries(BiPredicate<String, String> links) {
    CodeInjectionForTesting.put(
        "RaftServerImpl.appendEntries",
        (local, remote, request) -> {
          if (((AppendEntriesRequestProto) request[1]).getEntriesCount() > 0
              && links.test(local.toString(), remote.toString())) {
            throw new IllegalStateException("dropped");
          }
          return false;
        });
  }

  private void changeTo(Set<Integer> voters, Set<Integer> learners) {
    cluster.configure(voters, learners);
    voters.forEach(node -> assertConfiguration(node, voters, learners));
    learners.forEach(node -> assertConfiguration(node, voters, learners));
  }

  private void assertConfiguration(int node, Set<Integer> voters, Set<Integer> learners) {
    cluster.committedIndex(node);
    assertEquals(cluster.confState(voters, learners), cluster.node(node).confState());
  }
}
