package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests frequent restarts, and restarts with a large store, under write load on all members. */
@Tag("long")
@ResourceIntensive
@Timeout(value = 1, unit = TimeUnit.HOURS)
class RestartSoakIT {
  private static final Duration PROGRESS_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration FILL_TIMEOUT = Duration.ofMinutes(15);

  private static final int SMALL_VALUE_BYTES = 256;
  private static final int LARGE_VALUE_BYTES = 1 << 20;
  private static final int LARGE_VALUE_COUNT = 5 << 10;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  /** No acknowledged write may be lost, on either the killed member or the others. */
  @Test
  void noAcknowledgedWriteIsLostInHundredKills() {
    ProcessCluster cluster =
        clustersExtension.start(ClusterSpec.of(3).flags("--snapshot-count=1000"));
    cluster.awaitLeader();
    try (UniqueKeyWriters load =
        UniqueKeyWriters.start("k", cluster.clients(), 3, SMALL_VALUE_BYTES)) {
      for (int round = 0; round < 100; round++) {
        load.awaitAcknowledged(20, PROGRESS_TIMEOUT);
        cluster.kill(0);
        load.awaitAcknowledged(20, PROGRESS_TIMEOUT);
        cluster.restart(0);
      }
      List<UniqueKeyWriters.AcknowledgedPut> acknowledged = load.stop();
      System.out.println("100 kills, " + acknowledged.size() + " acknowledged puts");
      DurabilityAssertions.assertAllMembersContain(cluster, acknowledged, SMALL_VALUE_BYTES);
    }
  }

  /** A restarted member must catch up from the Raft log instead of receiving a 5 GB snapshot. */
  @Test
  void restartWithLargeStoreNeedsNoSnapshotTransfer() {
    ProcessCluster cluster =
        clustersExtension.start(ClusterSpec.of(3).flags("--quota-backend-bytes=17179869184"));
    cluster.awaitLeader();
    try (UniqueKeyWriters filling =
        UniqueKeyWriters.start("large", cluster.clients(), 6, LARGE_VALUE_BYTES)) {
      filling.awaitAcknowledged(LARGE_VALUE_COUNT, TimeoutScale.scale(FILL_TIMEOUT));
      filling.stop();
    }
    try (UniqueKeyWriters load =
        UniqueKeyWriters.start("small", cluster.clients(), 6, SMALL_VALUE_BYTES)) {
      for (int member = 0; member < 3; member++) {
        load.awaitAcknowledged(200, PROGRESS_TIMEOUT);
        cluster.member(member).terminate();
        assertEquals(0, cluster.member(member).awaitExit(TimeoutScale.scale(PROGRESS_TIMEOUT)));
        load.awaitAcknowledged(200, PROGRESS_TIMEOUT);
        cluster.restart(member);
      }
      load.awaitAcknowledged(200, PROGRESS_TIMEOUT);
      load.stop();
    }
    for (int member = 0; member < 3; member++) {
      assertEquals(0, cluster.metrics(member).get("tidemark_snapshot_installs_total"));
    }
  }
}
