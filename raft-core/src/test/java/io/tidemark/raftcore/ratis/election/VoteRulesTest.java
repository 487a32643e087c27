package io.tidemark.raftcore.ratis.election;

import static com.google.common.util.concurrent.Uninterruptibles.sleepUninterruptibly;
import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests how one real member responds to candidates. */
@Timeout(120)
@Tag("slow")
final class VoteRulesTest {
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(400);
  private static final long LONG_LOG = 1L << 40;

  enum Role {
    VOTER,
    LEARNER,
    RESTARTED_LEARNER,
    READ_REPLICA,
    REMOVED
  }

  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource(Role.class)
  void voteDependsOnTermAndLogAlone(Role role) {
    try (ToyCluster cluster = new ToyCluster(directory, 1, SHORT_TIMEOUT).startAll()) {
      int voter = cluster.startNewNode();
      int unknown = cluster.startNewNode();
      if (role == Role.VOTER || role == Role.REMOVED) {
        cluster.configure(Set.of(0, voter), Set.of());
      } else {
        cluster.configure(Set.of(0), Set.of(voter));
      }
      cluster.awaitLines(voter, cluster.append(0, "v"));
      if (role == Role.REMOVED) {
        cluster.configure(Set.of(0), Set.of());
      }
      cluster.abort(0);
      if (role == Role.RESTARTED_LEARNER) {
        restart(cluster, voter);
      } else if (role == Role.READ_REPLICA) {
        cluster.log(voter).group().setReadReplicas(Set.of(cluster.id(voter)));
      }
      long logTerm = cluster.stateMachine(voter).applied().term();
      Candidate candidate = new Candidate(cluster, unknown, voter);
      long start = cluster.leadership(voter).term();
      await("the leader to time out", () -> candidate.preVote(start, logTerm, LONG_LOG));
      long last = cluster.node(voter).group().lastIndex();

      long term = start;
      for (int termAhead = -1; termAhead <= 1; termAhead++) {
        for (int indexAhead = -1; indexAhead <= 1; indexAhead++) {
          boolean upToDate = termAhead > 0 || (termAhead == 0 && indexAhead >= 0);
          assertFalse(candidate.preVote(term - 1, logTerm + termAhead, last + indexAhead));
          assertFalse(candidate.vote(term - 1, logTerm + termAhead, last + indexAhead));
          assertEquals(
              upToDate, candidate.preVote(term + 9, logTerm + termAhead, last + indexAhead));
          assertEquals(term, cluster.leadership(voter).term());
          assertEquals(upToDate, candidate.vote(++term, logTerm + termAhead, last + indexAhead));
          assertEquals(term, cluster.leadership(voter).term());
        }
      }

      restart(cluster, voter);
      assertFalse(new Candidate(cluster, 0, voter).vote(term, logTerm, last), "a second vote");
      assertTrue(candidate.vote(term, logTerm, last), "the same vote");
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void memberWithoutConfigurationVotesInATermThatItHadOnlyHeardOf() {
    try (ToyCluster cluster = new ToyCluster(directory, 3)) {
      int voter = cluster.startNewNode();
      try (FakeRaftPeer leader = new FakeRaftPeer(cluster, 0, 1, voter)) {
        assertEquals(1, leader.append(0, 0, 1).join().getMatchIndex());
      }
      assertFalse(new Candidate(cluster, 0, voter).vote(2, 1, 0));
      restart(cluster, voter);

      assertEquals(2, cluster.leadership(voter).term());
      assertTrue(new Candidate(cluster, 1, voter).vote(2, 1, 1));
    }
  }

  @Test
  void removedMemberDisturbsNeitherLeaderNorFollower() {
    try (ToyCluster cluster = new ToyCluster(directory, 3, Duration.ofSeconds(2)).startAll()) {
      int leader = cluster.awaitLatestLeader();
      int follower = (leader + 1) % 3;
      int removed = (leader + 2) % 3;
      cluster.configure(Set.of(leader, follower), Set.of());
      long term = cluster.leadership(leader).term();

      for (int voter : List.of(leader, follower)) {
        Candidate candidate = new Candidate(cluster, removed, voter);
        assertFalse(candidate.preVote(term + 1, term, LONG_LOG));
        assertFalse(candidate.vote(term + 1, term, LONG_LOG));
        assertEquals(term, cluster.leadership(voter).term());
        assertEquals(cluster.peerId(leader), cluster.leadership(voter).leader());
      }
    }
  }

  @Test
  void neitherPreVotesNorADeposedLeaderCountAsContact() {
    try (ToyCluster cluster = new ToyCluster(directory, 3, SHORT_TIMEOUT);
        FakeRaftPeer deposed = new FakeRaftPeer(cluster, 1, 1, 0);
        FakeRaftPeer candidate = new FakeRaftPeer(cluster, 2, 2, 0);
        FakeRaftPeer leader = new FakeRaftPeer(cluster, 2, 2, 0)) {
      cluster.start(0);
      assertEquals(0, leader.append(0, 0, 0).join().getMatchIndex());

      await(
          "a campaign",
          () -> {
            assertEquals(2, deposed.commit(0).getTerm());
            assertEquals(2, deposed.sendChunk().join().getTerm());
            assertTrue(candidate.grantsPreVote());
            return cluster.leadership(0).isCandidate();
          });
      assertEquals(2, cluster.leadership(0).term());
    }
  }

  @Test
  void snapshotCountsAsLogBeforeTheStateMachineHasLoadedIt() {
    try (ToyCluster cluster =
        new ToyCluster(directory, 3, ToyCluster.SMALL_LIMITS, ToyCluster.ELECTION_TIMEOUT)
            .startAll()) {
      int leader = cluster.awaitLatestLeader();
      int voter = (leader + 1) % 3;
      long term = cluster.leadership(leader).term();
      cluster.awaitLines(voter, cluster.append(leader, "acknowledged"));
      long acknowledged = cluster.committedIndex(voter);
      cluster.abort(voter);
      cluster.appendUntilPurged(leader, acknowledged + 1);

      Failpoint.BEFORE_OPEN_SNAPSHOT.enableOnce(
          () -> sleepUninterruptibly(Duration.ofMillis(1500)));
      // Entries after the snapshot would hide the gap.
      CodeInjectionForTesting.put(
          "RaftServerImpl.appendEntries",
          (local, remote, request) -> {
            if (((AppendEntriesRequestProto) request[1]).getEntriesCount() > 0) {
              throw new IllegalStateException("dropped");
            }
            return false;
          });
      cluster.start(voter);
      await("the snapshot", () -> cluster.node(voter).group().lastIndex() > acknowledged);

      assertFalse(new Candidate(cluster, leader, voter).vote(term + 1, term, acknowledged - 1));
    }
  }

  private static void restart(ToyCluster cluster, int node) {
    cluster.stop(node);
    cluster.start(node);
  }

  private record Candidate(ToyCluster cluster, int id, int voter) {
    boolean vote(long term, long lastTerm, long lastIndex) {
      return request(term, lastTerm, lastIndex, false);
    }

    boolean preVote(long term, long lastTerm, long lastIndex) {
      return request(term, lastTerm, lastIndex, true);
    }

    private boolean request(long term, long lastTerm, long lastIndex, boolean preVote) {
      try (FakeRaftPeer peer = new FakeRaftPeer(cluster, id, term, voter)) {
        while (true) {
          try {
            return peer.requestVote(lastTerm, lastIndex, preVote)
                .join()
                .getServerReply()
                .getSuccess();
          } catch (CompletionException e) {
            // The voter is still processing a message of the old term. A real candidate retries
            // too.
            assertEquals(Status.Code.ABORTED, Status.fromThrowable(e).getCode(), e::toString);
          }
        }
      }
    }
  }
}
