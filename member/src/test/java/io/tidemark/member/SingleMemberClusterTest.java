package io.tidemark.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.monitor.RaftStatus;
import io.tidemark.member.testing.TestCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests writes, reads and a restart in a single-member cluster. */
@Tag("slow")
class SingleMemberClusterTest {
  @TempDir Path directory;

  @Test
  void writesReadsAndRestarts() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      assertEquals(2, cluster.putSync(0, "a", "1"));
      assertEquals("1", cluster.read(0, "a"));
      RaftStatus status = cluster.member(0).statusReporter().status();
      assertEquals(status.memberId(), status.leaderId());
      cluster.stop(0);
      cluster.startAll();
      assertEquals("1", cluster.read(0, "a"));
      assertEquals(3, cluster.putSync(0, "a", "2"));
      assertTrue(cluster.member(0).store().logicalBytes() > 0);
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }
}
