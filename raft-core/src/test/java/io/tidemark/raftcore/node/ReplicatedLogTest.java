package io.tidemark.raftcore.node;

import static io.tidemark.raftcore.testing.ToyCluster.REQUEST_TIMEOUT_NANOS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.readindex.NotLeaderException;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the contract of the replicated log with a toy state machine, on real sockets and disks. */
@Timeout(120)
@SuppressWarnings("NullAway.Init")
@Tag("slow")
final class ReplicatedLogTest {
  /** Long enough that a slow machine does not cause an election. */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(2);

  @TempDir Path directory;
  private ToyCluster cluster;
  private int leader;
  private int follower;
  private int other;

  private void create(int size) {
    cluster = new ToyCluster(directory, size, ToyCluster.SMALL_LIMITS, ELECTION_TIMEOUT);
  }

  private void start(int size) {
    create(size);
    leader = cluster.startAll().awaitLeader(-1);
    follower = (leader + 1) % size;
    other = (leader + 2) % size;
  }

  @AfterEach
  void stop() {
    List<String> fatalErrors = List.copyOf(cluster.fatalErrors);
    cluster.close();
    assertEquals(List.of(), fatalErrors);
  }

  @Test
  void everyNodeAppliesProposalsOfLeaderAndFollowerOnceAndInOrder() {
    start(3);

    assertEquals(SubmitResult.APPLIED, cluster.propose(leader, leader, "a"));
    assertEquals(SubmitResult.APPLIED, cluster.propose(follower, leader, "b"));

    assertEquals(List.of("a", "b"), cluster.stateMachine(leader).lines());
    for (int i : cluster.runningNodes()) {
      assertEquals(List.of("a", "b"), cluster.read(i));
      assertEquals(2, cluster.stateMachine(i).appliedProposals());
    }
  }

  @Test
  void rejectedProposalsAreNotAppended() {
    start(3);
    long lastIndex = cluster.node(leader).group().lastIndex();

    assertEquals(SubmitResult.REJECTED, cluster.propose(follower, leader, "not\naccepted"));
    assertEquals(SubmitResult.REJECTED, cluster.propose(follower, other, "to a follower"));
    assertEquals(SubmitResult.REJECTED, cluster.propose(follower, follower, "to itself"));

    assertEquals(lastIndex, cluster.node(leader).group().lastIndex());
    cluster.append(follower, "a");
    assertEquals(List.of("a"), cluster.read(other));
  }

  @Test
  void readIndexIsTheCommitIndexOfALeaderWithAQuorum() throws Exception {
    start(3);
    cluster.append(leader, "a");
    long index = cluster.stateMachine(leader).applied().index();

    assertEquals(index, cluster.log(leader).readIndex(REQUEST_TIMEOUT_NANOS).get());
    assertEquals(index, cluster.log(follower).readIndex(REQUEST_TIMEOUT_NANOS).get());

    List.of(follower, other).forEach(cluster::abort);
    assertNotLeader(cluster.log(leader).readIndex(REQUEST_TIMEOUT_NANOS));
  }

  @Test
  void readIndexFailsWithoutALeader() {
    create(3);
    cluster.start(0);

    assertNotLeader(cluster.log(0).readIndex(REQUEST_TIMEOUT_NANOS));
  }

  private static void assertNotLeader(CompletableFuture<Long> readIndex) {
    Throwable failure = assertThrows(ExecutionException.class, readIndex::get).getCause();
    assertInstanceOf(NotLeaderException.class, failure);
  }

  @Test
  void restartReplaysOnlyTheEntriesThatTheStateMachineHasLost() {
    start(1);
    cluster.append(0, "saved");
    cluster.stop(0);
    cluster.start(0);
    assertEquals(List.of("saved"), cluster.read(0));
    assertEquals(0, cluster.stateMachine(0).appliedProposals());

    cluster.append(0, "lost");
    cluster.abort(0);
    cluster.start(0);

    assertEquals(List.of("saved", "lost"), cluster.read(0));
    assertEquals(1, cluster.stateMachine(0).appliedProposals());
  }

  @Test
  void nodeThatNeedsPurgedEntriesReceivesASnapshot() {
    start(3);
    cluster.stop(follower);
    cluster.appendUntilPurged(leader, cluster.committedIndex(leader) + 1);

    cluster.start(follower);

    assertEquals(cluster.read(leader), cluster.read(follower));
    assertEquals(1, cluster.stateMachine(follower).restores());
    cluster.append(follower, "after the snapshot");
    assertEquals(cluster.read(leader), cluster.read(follower));
  }

  @Test
  void newNodeJoinsAsALearnerAndReplacesAVoter() throws Exception {
    start(2);
    cluster.append(leader, "a");
    int added = cluster.startNewNode();
    Set<Integer> oldVoters = Set.of(leader, follower);

    cluster.configure(oldVoters, Set.of(added));
    assertEquals(List.of("a"), cluster.read(added));
    assertEquals(cluster.confState(oldVoters, Set.of(added)), cluster.node(added).confState());

    cluster.configure(Set.of(leader, follower, added), Set.of());
    cluster.stop(follower);
    cluster.configure(Set.of(leader, added), Set.of());

    assertEquals(2, cluster.append(added, "b"));
    assertEquals(
        cluster.confState(Set.of(leader, added), Set.of()), cluster.node(added).confState());
  }
}
