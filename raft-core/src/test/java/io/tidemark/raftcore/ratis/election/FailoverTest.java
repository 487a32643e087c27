package io.tidemark.raftcore.ratis.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the followers replace a leader that has exited without waiting for a timeout. */
@Timeout(120)
final class FailoverTest {
  /** Long enough that a slow machine is not mistaken for a timeout. */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(4);

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void leaderThatHasExitedIsReplacedInOneTermBeforeTheTimeout(int size, @TempDir Path directory)
      throws Exception {
    Deque<FakeRaftPeer> abandoned = new ArrayDeque<>();
    try (ToyCluster cluster = new ToyCluster(directory, size, ELECTION_TIMEOUT).startAll()) {
      for (int alive = size; alive > size / 2 + 1; alive--) {
        int leader = cluster.awaitLeader(-1);
        long term = cluster.leadership(leader).term();
        // Streams that the leader abandoned during an outage stay open on its followers.
        for (int follower : cluster.runningNodes()) {
          if (follower != leader) {
            abandoned.add(new FakeRaftPeer(cluster, leader, term, follower));
            assertTrue(abandoned.getLast().hasEntry(FakeRaftPeer.NO_INDEX));
          }
        }
        long startNanos = System.nanoTime();
        int lines = cluster.append(leader, "before " + alive);

        cluster.abort(leader);

        int next = cluster.awaitLeader(leader);
        assertEquals(lines + 1, cluster.append(next, "after " + alive));
        Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
        assertTrue(took.compareTo(ELECTION_TIMEOUT) < 0, took::toString);
        assertEquals(term + 1, cluster.leadership(next).term());
        ToyCluster.await(
            "all members to follow the new leader",
            () ->
                cluster.runningNodes().stream()
                    .allMatch(i -> cluster.stateMachine(i).lines().size() > lines));
      }
    } finally {
      abandoned.forEach(FakeRaftPeer::close);
    }
  }
}
