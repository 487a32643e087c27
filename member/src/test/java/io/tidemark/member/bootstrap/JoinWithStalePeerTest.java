package io.tidemark.member.bootstrap;

import static io.tidemark.member.membership.ClusterMembershipTest.addUnchecked;
import static io.tidemark.member.membership.ClusterMembershipTest.applyChange;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.RaftMember;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.config.PeerInfo;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a member can join even if a peer has not applied its addition. */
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
}
