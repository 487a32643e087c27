package io.tidemark.member.bootstrap;

import static io.tidemark.member.membership.ClusterMembershipTest.addUnchecked;
import static io.tidemark.member.membership.ClusterMembershipTest.applyChange;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.peerpb.DataDirectory;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.RaftMember;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.ratis.transport.TimelineHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a member can join even if a peer has not applied its addition, or has not started yet.
 */
@Timeout(120)
@Tag("slow")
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

  @Test
  void rejectsAPeerOfRelease01() {
    DescribeClusterResponse old =
        DescribeClusterResponse.newBuilder()
            .setFeatureLevel(1)
            .setFeatureLevelRelease("0.1")
            .build();
    IOException failure =
        assertThrows(IOException.class, () -> ClusterBootstrap.requireSupportedLevel(List.of(old)));
    assertEquals(TimelineHeader.UNSUPPORTED_PEER, failure.getMessage());
  }

  /** With autopilot, an initial member announces the timeline before it opens its store. */
  @Test
  void ignoresPeersWithoutFeatureLevel() throws Exception {
    DescribeClusterResponse announcing =
        DescribeClusterResponse.newBuilder()
            .setDirectory(DataDirectory.getDefaultInstance())
            .setBootstrapping(true)
            .build();
    ClusterBootstrap.requireSupportedLevel(List.of(announcing));
    DescribeClusterResponse newer =
        DescribeClusterResponse.newBuilder()
            .setDirectory(DataDirectory.getDefaultInstance())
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
