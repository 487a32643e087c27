package io.tidemark.raftcore.ratis.election;

import static com.google.common.util.concurrent.Uninterruptibles.sleepUninterruptibly;
import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.LONG_TIMEOUT;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.SHORT_TIMEOUT;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.startWithLeader;
import static io.tidemark.raftcore.ratis.election.ScenarioSteps.writeLog;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.LeadershipTransferResult;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.testing.ToyCluster;
import io.tidemark.raftcore.testing.ToyNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests leadership transfers among three voters, of which member 0 leads term 2. */
@Timeout(120)
@SuppressWarnings("NullAway.Init")
@Tag("slow")
final class LeadershipTransferTest {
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
  void eachVoterTakesOverInOneTerm() {
    for (int from = 0; from < 3; from++) {
      int to = (from + 1) % 3;
      assertEquals(LeadershipTransferResult.DONE, transfer(from, to).join());
      assertEquals(from + 1, cluster.append(to, "through " + to));
      assertEquals(from + 3, cluster.leadership(to).readyLeaderTerm());
      cluster.runningNodes().forEach(cluster::committedIndex);
    }
  }

  @Test
  void invalidRequestsChangeNothing() {
    int learner = cluster.startNewNode();
    int outsider = cluster.startNewNode();
    cluster.configure(Set.of(0, 1, 2), Set.of(learner));
    long last = cluster.committedIndex(learner);
    cluster.committedIndex(1);

    assertEquals(LeadershipTransferResult.DONE, transfer(0, 0).join());
    assertEquals(LeadershipTransferResult.NOT_LEADING, transfer(1, 2).join());
    assertEquals(LeadershipTransferResult.NO_SUCH_VOTER, transfer(0, learner).join());
    assertEquals(LeadershipTransferResult.NO_SUCH_VOTER, transfer(0, outsider).join());
    assertFalse(timeoutNow(0, learner, 2, last), "to a learner");
    writeLog(cluster, outsider, 2);
    assertFalse(timeoutNow(0, outsider, 2, 0), "to a member outside the configuration");
    assertFalse(timeoutNow(1, 0, 2, last), "to the leader");
    assertFalse(timeoutNow(2, 1, 2, last), "from a follower");
    assertFalse(timeoutNow(0, 1, 1, 0), "from an earlier term");
    assertFalse(timeoutNow(0, 1, 2, last + 1), "to a voter that lacks an entry");

    assertStillLeads();
  }

  @ParameterizedTest(name = "snapshot: {0}, followed by an entry: {1}")
  @CsvSource({"false, false", "true, false", "true, true"})
  void transfereeCatchesUpFirst(boolean snapshot, boolean entryFollows) {
    leaveBehind(1);
    if (snapshot) {
      network.abandonConnections(0); // or the entries in flight would still arrive
      cluster.appendUntilPurged(0, cluster.log(0).entries().commitIndex() + 1);
      await("a snapshot of the whole log", this::trySnapshotAtLastEntry);
      if (entryFollows) {
        cluster.append(0, "after the snapshot");
      }
      // The transferee is slow to load it.
      Failpoint.BEFORE_OPEN_SNAPSHOT.enableOnce(() -> sleepUninterruptibly(Duration.ofMillis(500)));
    }
    List<String> lines = cluster.read(0);
    var transfer = transfer(0, 1);
    awaitRejectedProposal();

    network.heal();

    assertEquals(LeadershipTransferResult.DONE, transfer.join());
    assertEquals(lines, cluster.read(1).subList(0, lines.size()));
    assertEquals(snapshot, cluster.stateMachine(1).restores() > 0);
  }

  @Test
  void laterRequestsDoNotReplaceAPendingTransfer() {
    leaveBehind(1);
    var first = transfer(0, 1);
    awaitRejectedProposal();

    var repeated = transfer(0, 1);
    assertEquals(LeadershipTransferResult.DONE, transfer(0, 0).join());
    assertEquals(LeadershipTransferResult.TIMED_OUT, briefTransferTo(2));
    network.heal();

    assertEquals(LeadershipTransferResult.DONE, first.join());
    assertEquals(LeadershipTransferResult.DONE, repeated.join());
    assertEquals(3, cluster.leadership(1).term());
  }

  @Test
  void leaderResumesAfterATimeout() {
    leaveBehind(1);

    assertEquals(LeadershipTransferResult.TIMED_OUT, briefTransferTo(1));

    network.heal();
    cluster.committedIndex(1);
    assertStillLeads();
  }

  @Test
  void electionOfAnotherVoterEndsTheTransfer() {
    leaveBehind(1);
    var unused = transfer(0, 1);
    awaitRejectedProposal();

    assertTrue(timeoutNow(0, 2, 2, cluster.committedIndex(2)));

    cluster.append(2, "v");
    assertEquals(LeadershipTransferResult.DONE, transfer(2, 0).join());
    cluster.committedIndex(0);
    assertEquals(SubmitResult.APPLIED, cluster.propose(0, 0, "w"));
  }

  @Test
  void removedTransfereeDoesNotTakeOver() {
    leaveBehind(1);
    var transfer = cluster.leadership(0).transferTo(cluster.id(1), SHORT_TIMEOUT);

    cluster.configure(Set.of(0, 2), Set.of());
    network.heal();

    assertEquals(LeadershipTransferResult.TIMED_OUT, transfer.join());
    assertStillLeads();
  }

  private void leaveBehind(int follower) {
    network.isolate(follower);
    cluster.append(0, "missed");
  }

  /** Fails while the previous snapshot is running, which defers the trigger to a later entry. */
  private boolean trySnapshotAtLastEntry() {
    cluster.node(0).snapshotter().triggerAtNextEntry();
    cluster.append(0, "last");
    LockSupport.parkNanos(Duration.ofMillis(200).toNanos());
    return cluster.gauge(0, "tidemark_snapshot_index") == cluster.log(0).entries().commitIndex();
  }

  private void awaitRejectedProposal() {
    await("the transfer to begin", () -> cluster.propose(0, 0, "early") == SubmitResult.REJECTED);
  }

  private void assertStillLeads() {
    assertEquals(SubmitResult.APPLIED, cluster.propose(0, 0, "afterwards"));
    assertEquals(2, cluster.leadership(0).readyLeaderTerm());
  }

  private CompletableFuture<LeadershipTransferResult> transfer(int from, int to) {
    return cluster.leadership(from).transferTo(cluster.id(to), LONG_TIMEOUT);
  }

  private LeadershipTransferResult briefTransferTo(int to) {
    return cluster.leadership(0).transferTo(cluster.id(to), Duration.ofMillis(100)).join();
  }

  private boolean timeoutNow(int from, int to, long term, long lastIndex) {
    try (FakeRaftPeer sender = new FakeRaftPeer(cluster, from, term, to)) {
      return sender.timeoutNow(lastIndex);
    }
  }
}
