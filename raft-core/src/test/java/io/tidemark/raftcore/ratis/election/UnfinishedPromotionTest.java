package io.tidemark.raftcore.ratis.election;

import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import io.tidemark.raftcore.testing.ToyNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that Ratis lets a learner lead, in the scenario of {@code ElectionTest} that needs it. */
@Timeout(60)
@Tag("slow")
final class UnfinishedPromotionTest {
  @Test
  void learnerWithTheNewestLogHandsItToTheVoters(@TempDir Path directory) {
    try (ToyCluster cluster = new ToyCluster(directory, 3, Duration.ofSeconds(1))) {
      ToyNetwork network = cluster.useNetwork();
      int learner = cluster.startAll().startNewNode();
      cluster.configure(Set.of(0, 1, 2), Set.of(learner));
      int leader = cluster.awaitLatestLeader();
      int successor = (leader + 1) % 3;
      int lagging = (leader + 2) % 3;
      cluster.awaitLines(learner, cluster.append(leader, "v"));
      long term = cluster.leadership(leader).term();
      long index = cluster.node(leader).group().lastIndex() + 1;

      cluster.abort(successor);
      network.isolate(leader);
      assertTrue(cluster.beginChange(leader, Set.of(0, 1, 2, learner), Set.of()).isPresent());
      // A real successor has a majority in its term, so the old leader cannot commit its entry.
      try (FakeRaftPeer next = new FakeRaftPeer(cluster, successor, term + 1, lagging)) {
        var unused = next.append(term, index, index - 1).join();
        await("the new term", () -> cluster.leadership(lagging).term() == term + 1);
      }
      try (FakeRaftPeer next = new FakeRaftPeer(cluster, successor, term + 1, learner)) {
        await("the entry", () -> next.append(term, index, index).join().getMatchIndex() == index);
      }
      network.heal();

      await(
          "a voter to lead",
          () ->
              cluster.leadership(leader).readyLeaderTerm() > term + 1
                  || cluster.leadership(lagging).readyLeaderTerm() > term + 1);
      cluster.awaitLines(learner, cluster.append(cluster.awaitLatestLeader(), "after"));
      assertEquals(
          cluster.confState(Set.of(0, 1, 2), Set.of(learner)), cluster.node(leader).confState());
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }
}
