package io.tidemark.raftcore.ratis.election;

import static io.tidemark.raftcore.ratis.election.ScenarioSteps.LONG_TIMEOUT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that only its log and a complete snapshot give a member its configuration. */
@Timeout(120)
@Tag("slow")
final class InitialConfigurationTest {
  /** The purged log has no configuration entry, and each chunk carries the sender's. */
  @ParameterizedTest(name = "{0} initial members")
  @ValueSource(ints = {1, 2})
  void memberOfAGrownCluster_doesNotReturnToTheInitialMembers(int size, @TempDir Path directory) {
    try (ToyCluster cluster =
        new ToyCluster(directory, size, ToyCluster.SMALL_LIMITS, LONG_TIMEOUT)) {
      if (size == 1) {
        cluster.startAll();
      } else {
        ScenarioSteps.startWithLeader(cluster);
      }
      Set<Integer> voters = new HashSet<>(cluster.runningNodes());
      while (voters.size() < 3) {
        voters.add(cluster.startNewNode());
        cluster.configure(voters, Set.of());
      }
      cluster.appendUntilPurged(0, cluster.committedIndex(0));
      long term = cluster.leadership(0).term();
      long last = cluster.committedIndex(0);
      cluster.runningNodes().forEach(cluster::stop);

      cluster.start(0);
      ConfState three = cluster.confState(voters, Set.of());
      try (FakeRaftPeer leader = new FakeRaftPeer(cluster, 1, term + 1, 0)) {
        assertTrue(leader.beginSnapshot(last + 100).getServerReply().getSuccess());
        assertEquals(three, cluster.node(0).confState());
      }
      cluster.abort(0);
      cluster.start(0);

      try (FakeRaftPeer leader = new FakeRaftPeer(cluster, 2, term + 2, 0)) {
        assertEquals(last + 1, leader.append(term, last + 1, last + 1).join().getMatchIndex());
        assertEquals(three, cluster.node(0).confState());
        assertTrue(leader.timeoutNow(last + 1));
        assertFalse(cluster.leadership(0).isLeader());
      }
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }
}
