package io.tidemark.member.election;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.config.RaftLimits;
import java.nio.file.Path;
import java.time.Duration;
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
    try (TestCluster cluster = start(directory, size)) {
      for (int alive = size; alive > size / 2 + 1; alive--) {
        int leader = cluster.awaitLeader(-1);
        long term = cluster.member(leader).status().term();
        long startNanos = System.nanoTime();
        long revision = cluster.putSync(leader, "k", "v");

        cluster.abort(leader);

        int next = cluster.awaitLeader(leader);
        assertEquals(revision + 1, cluster.putSync(next, "k", "w"));
        Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
        assertTrue(took.compareTo(ELECTION_TIMEOUT) < 0, took::toString);
        assertEquals(term + 1, cluster.member(next).status().term());
        TestCluster.await(
            "all members to follow the new leader",
            () -> cluster.runningMembers().stream().allMatch(m -> m.store().revision() > revision));
      }
    }
  }

  private static TestCluster start(Path directory, int size) throws InterruptedException {
    return new TestCluster(directory, size, RaftLimits.defaults(1 << 20), ELECTION_TIMEOUT)
        .startAll();
  }
}
