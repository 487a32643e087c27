package io.tidemark.raftcore.ratis.election;

import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.raftcore.testing.ToyCluster;
import io.tidemark.raftcore.testing.ToyNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Scenarios in which an election needs every member that is left. */
@Timeout(120)
@Tag("slow")
final class BareMajorityTest {
  @TempDir Path directory;

  @Test
  void learnerThatMissedItsPromotionVotes() {
    try (ToyCluster cluster = new ToyCluster(directory, 2).startAll()) {
      int learner = cluster.startNewNode();
      cluster.configure(Set.of(0, 1), Set.of(learner));
      cluster.awaitLines(learner, cluster.append(0, "before"));
      cluster.stop(learner);
      cluster.configure(Set.of(0, 1, learner), Set.of());
      cluster.abort(cluster.awaitLatestLeader());
      cluster.start(learner);

      assertEquals(2, cluster.append(learner, "after"));
    }
  }

  @Test
  void memberWithEmptyLogVotes() {
    try (ToyCluster cluster = new ToyCluster(directory, 3, Duration.ofMillis(400))) {
      cluster.start(0);
      cluster.start(1);
      cluster.awaitLines(1, cluster.append(0, "before"));
      cluster.abort(cluster.awaitLatestLeader());
      cluster.start(2);

      assertEquals(2, cluster.append(2, "after"));
    }
  }

  /** The leader dies during a change, and only the member with the longest log can win. */
  @ParameterizedTest(name = "promoted: {0}, has the longest log: {1}")
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void memberThatIsBeingPromotedOrRemovedCampaigns(boolean promoted, boolean hasLongestLog) {
    try (ToyCluster cluster = new ToyCluster(directory, 3)) {
      ToyNetwork network = cluster.useNetwork();
      int subject = cluster.startAll().startNewNode();
      Set<Integer> three = Set.of(0, 1, 2);
      Set<Integer> four = Set.of(0, 1, 2, subject);
      cluster.configure(promoted ? three : four, promoted ? Set.of(subject) : Set.of());
      cluster.stop(subject); // Ratis gives a learner the role of a listener only at its start
      cluster.start(subject);
      cluster.append(0, "before");
      int leader = cluster.awaitLatestLeader();
      ReplicationGroup group = cluster.node(leader).group();
      await(
          "all acknowledgements",
          () ->
              four.stream()
                  .allMatch(node ->
                      node == leader || group.hasReplicated(cluster.id(node), group.lastIndex())));
      int survivor = (leader + 1) % 3;
      int longest = hasLongestLog ? subject : survivor;

      // A member that is being removed is needed only by those that have not heard of its removal.
      Set<Integer> informed = promoted ? four : Set.of(longest);
      network.block((from, to) -> to == leader || (from == leader && !informed.contains(to)));
      ConfState next = cluster.confState(promoted ? four : three, Set.of());
      assertTrue(cluster.beginChange(leader, promoted ? four : three, Set.of()).isPresent());
      await(
          "the change",
          () -> informed.stream().allMatch(node -> cluster.node(node).confState().equals(next)));
      network.block((from, to) -> from == leader && to != longest);
      long last = cluster.node(longest).group().lastIndex();
      var unacknowledged = cluster.node(leader).submit(ByteString.copyFromUtf8("longest"));
      await("the longest log", () -> cluster.node(longest).group().lastIndex() > last);
      assertFalse(unacknowledged.isDone());
      if (!informed.contains(subject)) {
        cluster.abort(subject);
      }
      cluster.abort(leader);

      cluster.append(survivor, "after");
      assertEquals(List.of("before", "longest", "after"), cluster.read(survivor));
      assertEquals(next, cluster.node(survivor).confState());
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void onlySurvivorWithTheLastEntryWinsInItsFirstTurn() {
    Duration timeout = Duration.ofSeconds(2);
    try (ToyCluster cluster = new ToyCluster(directory, 5, timeout)) {
      ToyNetwork network = cluster.useNetwork();
      int leader = cluster.startAll().awaitLatestLeader();
      List<Integer> followers = IntStream.range(0, 5).filter(i -> i != leader).boxed().toList();
      long term = cluster.leadership(leader).term();
      network.block((from, to) -> from == leader && followers.indexOf(to) < 2);
      cluster.append(leader, "last");

      long startNanos = System.nanoTime();
      network.connectOnly(Set.copyOf(followers.subList(0, 3)));
      int next = followers.get(2);
      await("the next leader", () -> cluster.leadership(next).readyLeaderTerm() > term);

      Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
      assertTrue(took.compareTo(timeout.multipliedBy(2)) < 0, took::toString);
      assertEquals(term + 1, cluster.leadership(next).term());
    }
  }

  /** A proxy acknowledges the bytes, so TCP notices nothing. */
  @Test
  @Tag("long")
  void connectionsThatStallForGoodAreReplaced() {
    try (ToyCluster cluster = new ToyCluster(directory, 3)) {
      ToyNetwork network = cluster.useNetwork();
      cluster.startAll().append(0, "before");

      network.stallConnections();

      for (int node = 0; node < 3; node++) {
        assertEquals(2 + node, cluster.append(node, "through " + node));
      }
    }
  }
}
