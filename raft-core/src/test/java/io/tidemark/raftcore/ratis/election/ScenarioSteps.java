package io.tidemark.raftcore.ratis.election;

import static io.tidemark.raftcore.fixtures.LocalCluster.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.testing.ToyCluster;
import java.time.Duration;

/** Steps that bring real members into a chosen state without waiting for an election timeout. */
final class ScenarioSteps {
  /** For scenarios in which no timeout may expire, even on a slow machine. */
  static final Duration LONG_TIMEOUT = Duration.ofSeconds(8);

  /** For scenarios that tolerate any number of elections. */
  static final Duration SHORT_TIMEOUT = Duration.ofMillis(400);

  private ScenarioSteps() {}

  /** Fills an empty log with uncommitted entries of the given terms. */
  static void writeLog(ToyCluster cluster, int node, int... terms) {
    for (int index = 0; index < terms.length; index++) {
      try (FakeRaftPeer leader = leaderOf(cluster, node, terms[index])) {
        int previousTerm = index == 0 ? 0 : terms[index - 1];
        assertEquals(index, leader.append(previousTerm, index, index).join().getMatchIndex());
      }
    }
  }

  /** Makes a member campaign in the term after that of its last entry. */
  static void campaign(ToyCluster cluster, int node, long lastTerm) {
    long last = cluster.node(node).group().lastIndex();
    try (FakeRaftPeer leader = leaderOf(cluster, node, lastTerm)) {
      await(
          "a campaign",
          () ->
              cluster.leadership(node).term() > lastTerm
                  || (leader.hasEntry(last) && leader.timeoutNow(last)));
    }
  }

  /** Starts the initial members, and ends the backoff of those that dialed a peer too early. */
  static void startConnected(ToyCluster cluster) {
    for (int node = 0; node < cluster.initialMembers().size(); node++) {
      cluster.start(node);
    }
    for (int node : cluster.runningNodes()) {
      for (ManagedChannel channel : cluster.node(node).channelsToVoters()) {
        await(
            "a connection",
            () -> {
              channel.resetConnectBackoff();
              return channel.getState(true) == ConnectivityState.READY;
            });
      }
    }
  }

  /** Starts the initial members, and makes member 0 the leader of term 2. */
  static void startWithLeader(ToyCluster cluster) {
    startConnected(cluster);
    cluster.runningNodes().forEach(node -> writeLog(cluster, node, 1));
    campaign(cluster, 0, 1);
    cluster.runningNodes().forEach(cluster::committedIndex);
    assertEquals(2, cluster.leadership(0).readyLeaderTerm());
  }

  /** Raises a member's term, as a candidate with an empty log does. */
  static void raiseTerm(ToyCluster cluster, int candidate, int node, long term) {
    try (FakeRaftPeer peer = new FakeRaftPeer(cluster, candidate, term, node)) {
      await(
          "term " + term,
          () ->
              peer.requestVote(0, 0)
                  .handle((reply, failure) -> failure == null && reply.getTerm() >= term)
                  .join());
    }
  }

  private static FakeRaftPeer leaderOf(ToyCluster cluster, int node, long term) {
    return new FakeRaftPeer(cluster, node == 0 ? 1 : 0, term, node);
  }
}
