package io.tidemark.member.membership;

import static io.tidemark.member.membership.ClusterMembershipTest.addUnchecked;
import static io.tidemark.member.membership.ClusterMembershipTest.applyChange;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.RaftMember;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.statemachine.cluster.MemberChanges;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that members find each other after a crash that loses their unflushed state, even if all
 * initial members have been removed.
 */
@Timeout(120)
@Tag("slow")
final class PeerAddressRecoveryTest {
  private static final Duration READY = Duration.ofSeconds(30);

  @TempDir Path directory;

  @Test
  void recoversAfterCrashWhenInitialMembersWereRemoved() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      cluster.putSync(0, "k", "1");
      PeerInfo second = cluster.allocateMember(0xB0);
      applyChange(cluster.member(0), addUnchecked(second, false));
      assertTrue(cluster.join(second, cluster.initialMembers()).awaitReady(READY));
      PeerInfo third = cluster.allocateMember(0xC0);
      applyChange(cluster.member(0), addUnchecked(third, false));
      PeerInfo initialMember = cluster.initialMembers().get(0);
      List<PeerInfo> others = List.of(initialMember, second);
      assertTrue(cluster.join(third, others).awaitReady(READY));
      applyChange(cluster.member(1), MemberChanges.remove(initialMember.id(), false));
      TestCluster.await(
          "the initial member to detect its removal",
          () -> cluster.removed.contains(initialMember.id()));
      cluster.stop(0);
      long revision = cluster.putSync(1, "k", "2");
      cluster.awaitRevision(2, revision);
      cluster.abort(1);
      cluster.abort(2);
      RaftMember b = cluster.join(second, others);
      RaftMember c = cluster.join(third, others);
      assertTrue(b.awaitReady(READY));
      assertTrue(c.awaitReady(READY));
      assertEquals("2", cluster.read(1, "k"));
      assertEquals("2", cluster.read(2, "k"));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }
}
