package io.tidemark.member.membership;

import static io.tidemark.member.membership.ClusterMembershipTest.applyChange;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.member.testing.TestCluster;
import io.tidemark.statemachine.cluster.MemberChanges;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a removed member leaves its data directory to the tool that deletes it. */
@Timeout(120)
@Tag("slow")
final class RemovedMemberTest {
  @TempDir Path directory;

  /** Of two members, both must acknowledge a removal, so the removed one applies it. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void writesNoMetadataAndStillKnowsOfItsRemovalAfterARestart(boolean leads) throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 2).startAll()) {
      cluster.moveLeaderTo(leads ? 1 : 0);
      cluster.awaitRevision(1, cluster.putSync(0, "k", "v"));
      long id = cluster.initialMemberConfig(1).memberId();
      Path member = cluster.initialMemberConfig(1).memberDirectory();
      // Ratis and RocksDB create files in the subdirectories whenever they need to.
      FileTime before = Files.getLastModifiedTime(member);

      applyChange(cluster.member(0), MemberChanges.remove(id, false));
      TestCluster.await("the member to stop", () -> cluster.removed.contains(id));
      assertEquals(1, TestCluster.memberTable(cluster.member(1)).size());
      assertEquals(before, Files.getLastModifiedTime(member));

      cluster.stop(1);
      cluster.stop(0);
      cluster.removed.clear();
      cluster.start(1);
      TestCluster.await("the member to stop again", () -> cluster.removed.contains(id));
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }
}
