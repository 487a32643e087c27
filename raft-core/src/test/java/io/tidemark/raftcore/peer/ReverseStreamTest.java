package io.tidemark.raftcore.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.ConnectivityState;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.raftcore.testing.ToyCluster;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a follower needs no connection of its own to the leader. */
@Timeout(120)
@Tag("slow")
final class ReverseStreamTest {
  @TempDir Path directory;

  @Test
  void followerThatCannotDialTheLeaderWritesAndReads() {
    try (ToyCluster cluster = new ToyCluster(directory, 2).startAll()) {
      int leader = cluster.awaitLeader(-1);
      int follower = 1 - leader;
      URI closedPort = URI.create("http://127.0.0.1:" + FreePorts.take());
      cluster.log(follower).addressBook().put(cluster.peerId(leader), List.of(closedPort));
      ToyCluster.await(
          "the follower to lose its connections",
          () ->
              cluster.node(follower).channelsToVoters().stream()
                  .allMatch(
                      channel -> channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE));

      assertEquals(1, cluster.append(follower, "a"));
      assertEquals(List.of("a"), cluster.read(follower));
    }
  }
}
