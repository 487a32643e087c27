package io.tidemark.raftcore.ratis.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the election timeout and the heartbeat interval have the same meaning as in etcd. */
@Timeout(120)
@SuppressWarnings("NullAway.Init")
@Tag("slow")
final class RaftTimingTest {
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(2);

  /** The interval that {@link ToyCluster} derives from the election timeout. */
  private static final Duration HEARTBEAT_INTERVAL = ELECTION_TIMEOUT.dividedBy(10);

  private static ToyCluster cluster;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = new ToyCluster(directory, 3, ELECTION_TIMEOUT).startAll();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void leaderSendsAHeartbeatEachInterval() {
    int leader = cluster.awaitLeader(-1);
    String follower = cluster.peerId((leader + 1) % 3);
    String timer = "ratis.log_appender." + follower + "_latency_heartbeat";
    long before = cluster.timerCount(leader, timer);
    long startNanos = System.nanoTime();
    ToyCluster.await("ten heartbeats", () -> cluster.timerCount(leader, timer) >= before + 10);
    Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
    assertTrue(took.compareTo(HEARTBEAT_INTERVAL.multipliedBy(20)) < 0, took::toString);
  }

  @Test
  void followerDeniesPreVotesForOneElectionTimeout() throws Exception {
    int leader = cluster.awaitLeader(-1);
    int follower = (leader + 1) % 3;
    long term = cluster.leadership(leader).term();
    try (FakeRaftPeer candidate = new FakeRaftPeer(cluster, (leader + 2) % 3, term, follower)) {
      long beforeLastContact = System.nanoTime();
      cluster.append(follower, "v");
      cluster.isolate(leader);
      ToyCluster.await(
          "a pre-vote or a new term",
          () -> candidate.grantsPreVote() || cluster.leadership(follower).term() > term);
      Duration waited = Duration.ofNanos(System.nanoTime() - beforeLastContact);
      assertTrue(waited.compareTo(ELECTION_TIMEOUT) >= 0, waited::toString);
      int next = cluster.awaitLeader(leader);
      cluster.heal();
      assertEquals(List.of("v"), cluster.read(next));
      cluster.awaitLines(leader, cluster.append(next, "w"));
    } finally {
      cluster.heal();
    }
  }
}
