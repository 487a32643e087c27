package io.tidemark.member.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.testing.FakeRaftPeer;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.ratis.RatisNode;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the election timeout and the heartbeat interval have the same meaning as in etcd. */
@Timeout(120)
@SuppressWarnings("NullAway.Init")
final class RaftTimingTest {
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(2);

  /** The interval that {@link TestCluster} derives from the election timeout. */
  private static final Duration HEARTBEAT_INTERVAL = ELECTION_TIMEOUT.dividedBy(10);

  private static TestCluster cluster;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster =
        new TestCluster(directory, 3, RaftLimits.defaults(1 << 20), ELECTION_TIMEOUT).startAll();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void leaderSendsAHeartbeatEachInterval() {
    int leader = cluster.awaitLeader(-1);
    String follower = RatisNode.peerId(cluster.initialMembers().get((leader + 1) % 3).id());
    String timer = "ratis.log_appender." + follower + "_latency_heartbeat";
    long before = cluster.timerCount(leader, timer);
    long startNanos = System.nanoTime();
    TestCluster.await("ten heartbeats", () -> cluster.timerCount(leader, timer) >= before + 10);
    Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
    assertTrue(took.compareTo(HEARTBEAT_INTERVAL.multipliedBy(20)) < 0, took::toString);
  }

  @Test
  void followerDeniesPreVotesForOneElectionTimeout() throws Exception {
    int leader = cluster.awaitLeader(-1);
    int follower = (leader + 1) % 3;
    long term = cluster.member(leader).status().term();
    try (FakeRaftPeer candidate = new FakeRaftPeer(cluster, (leader + 2) % 3, term, follower)) {
      long beforeLastContact = System.nanoTime();
      cluster.putSync(follower, "k", "v");
      cluster.isolate(leader);
      TestCluster.await(
          "a pre-vote or a new term",
          () -> candidate.grantsPreVote() || cluster.member(follower).status().term() > term);
      Duration waited = Duration.ofNanos(System.nanoTime() - beforeLastContact);
      assertTrue(waited.compareTo(ELECTION_TIMEOUT) >= 0, waited::toString);
      int next = cluster.awaitLeader(leader);
      cluster.heal();
      assertEquals("v", cluster.read(next, "k"));
      cluster.awaitRevision(leader, cluster.putSync(next, "k", "w"));
    } finally {
      cluster.heal();
    }
  }
}
