package io.tidemark.member.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.config.BackgroundTasksConfig;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.statemachine.cluster.ActiveAlarms;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests auto-compaction and the corruption check in a three-member cluster. */
@Timeout(120)
@Tag("slow")
class BackgroundTasksTest {
  @TempDir Path directory;

  @Test
  void autoCompactsOnAllMembersAcrossLeaderChange() throws Exception {
    BackgroundTasksConfig oneSecondRetention =
        new BackgroundTasksConfig(
            Duration.ofSeconds(1), 0, Duration.ZERO, Duration.ZERO, false, null, 0);
    try (TestCluster cluster = new TestCluster(directory, 3, oneSecondRetention).startAll()) {
      int leader = cluster.awaitLeader(-1);
      awaitCompaction(cluster, leader, 0);
      long before = cluster.member(leader).store().compactRevision();
      int next = (leader + 1) % 3;
      cluster.moveLeaderTo(next);
      awaitCompaction(cluster, next, before);
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  @Test
  void matchingHashesRaiseNoAlarm() throws Exception {
    BackgroundTasksConfig frequentChecks =
        new BackgroundTasksConfig(
            Duration.ofSeconds(1), 0, Duration.ofMillis(1), Duration.ofMillis(1), false, null, 0);
    try (TestCluster cluster = new TestCluster(directory, 3, frequentChecks).startAll()) {
      int leader = cluster.awaitLeader(-1);
      for (int i = 0; i < 5; i++) {
        awaitCompaction(cluster, i % 3, cluster.member(leader).store().compactRevision());
        assertEquals(List.of(), cluster.member(i % 3).backgroundTasks().findHashMismatches().get());
      }
      for (int i = 0; i < 3; i++) {
        assertEquals(ActiveAlarms.NONE, cluster.member(i).store().alarms());
      }
      assertEquals(List.of(), List.copyOf(cluster.fatalErrors));
    }
  }

  /** Writes until every member has compacted beyond the given revision. */
  private static void awaitCompaction(TestCluster cluster, int writer, long beyond)
      throws Exception {
    for (int i = 0; i < 3; i++) {
      while (cluster.member(i).store().compactRevision() <= Math.max(1, beyond)) {
        cluster.putSync(writer, "k", "v");
      }
      assertTrue(
          cluster.member(i).store().compactRevision() < cluster.member(writer).store().revision());
    }
  }
}
