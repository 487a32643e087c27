package io.tidemark.member.bootstrap;

import static io.tidemark.member.membership.ClusterMembershipTest.addUnchecked;
import static io.tidemark.member.membership.ClusterMembershipTest.applyChange;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.RaftMember;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.config.PeerInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a member can join even if a peer has not applied its addition, or has not started yet.
 */
@Timeout(120)
final class JoinWithStalePeerTest {
  @TempDir Path directory;

  @Test
  void prefersResponseThatListsTheJoiningMember() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      long revision = cluster.putSync(0, "k", "1");
      int leader = cluster.awaitLeader(-1);
      int stale = (leader + 1) % 3;
      cluster.awaitRevision(stale, revision);
      cluster.stop(stale);
      PeerInfo newMember = cluster.allocateMember(0xB0);
      applyChange(cluster.member(cluster.awaitLeader(stale)), addUnchecked(newMember, false));
      cluster.isolate(stale);
      cluster.start(stale);
      List<PeerInfo> others = new ArrayList<>(cluster.initialMembers());
      others.add(0, others.remove(stale));
      RaftMember joined = cluster.join(newMember, others);
      cluster.heal();
      assertTrue(joined.awaitReady(Duration.ofSeconds(30)));
      assertEquals(4, TestCluster.memberTable(joined).size());
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /** With autopilot, an initial member announces the timeline before it opens its store. */
  @Test
  void ignoresPeersWithoutFeatureLevel() throws Exception {
    DescribeClusterResponse announcing =
        DescribeClusterResponse.newBuilder().setBootstrapping(true).build();
    ClusterBootstrap.requireSupportedLevel(List.of(announcing));
    DescribeClusterResponse newer =
        DescribeClusterResponse.newBuilder()
            .setFeatureLevel(77)
            .setFeatureLevelRelease("77.0")
            .build();
    IOException failure =
        assertThrows(
            IOException.class,
            () -> ClusterBootstrap.requireSupportedLevel(List.of(announcing, newer)));
    assertTrue(
        String.valueOf(failure.getMessage()).contains("the cluster is at feature level 77"),
        failure::getMessage);
  }
}
