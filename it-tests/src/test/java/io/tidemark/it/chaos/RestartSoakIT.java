package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.it.harness.ClusterSpec;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.process.TimeoutScale;
import io.tidemark.it.support.ClustersExtension;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Restarts under writes through all members: often, and with much data. */
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class RestartSoakIT {
  private static final Duration FLOWS = Duration.ofSeconds(60);
  private static final Duration FILLED = Duration.ofMinutes(15);

  private static final int SMALL = 256;
  private static final int LARGE = 1 << 20;
  private static final int LARGE_VALUES = 5 << 10;

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  /** Nothing acknowledged is lost, by whoever was killed a hundred times or by the others. */
  @Test
  void oneMemberAHundredTimes() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(3).flags("--snapshot-count=1000"));
    cluster.awaitLeader();
    try (UniqueKeyWriters load = UniqueKeyWriters.start("k", cluster.clients(), 3, SMALL)) {
      for (int round = 0; round < 100; round++) {
        load.awaitAcknowledged(20, FLOWS);
        cluster.kill(0);
        load.awaitAcknowledged(20, FLOWS);
        cluster.restart(0);
      }
      List<UniqueKeyWriters.AcknowledgedPut> acknowledged = load.stop();
      System.out.println("100 kills, " + acknowledged.size() + " acknowledged puts");
      DurabilityAssertions.assertHolds(cluster, acknowledged, SMALL);
    }
  }

  /** What a member misses while it restarts is in the log: no store of 5 GB is sent for it. */
  @Test
  void ofFiveGigabytesNoneIsSentAgain() {
    ProcessCluster cluster =
        clusters.start(ClusterSpec.of(3).flags("--quota-backend-bytes=17179869184"));
    cluster.awaitLeader();
    try (UniqueKeyWriters filling = UniqueKeyWriters.start("large", cluster.clients(), 6, LARGE)) {
      filling.awaitAcknowledged(LARGE_VALUES, TimeoutScale.stretch(FILLED));
      filling.stop();
    }
    try (UniqueKeyWriters load = UniqueKeyWriters.start("small", cluster.clients(), 6, SMALL)) {
      for (int member = 0; member < 3; member++) {
        load.awaitAcknowledged(200, FLOWS);
        cluster.member(member).terminate();
        assertEquals(128 + 15, cluster.member(member).awaitExit(TimeoutScale.stretch(FLOWS)));
        load.awaitAcknowledged(200, FLOWS);
        cluster.restart(member);
      }
      load.awaitAcknowledged(200, FLOWS);
      load.stop();
    }
    for (int member = 0; member < 3; member++) {
      assertEquals(0, cluster.metrics(member).get("tidemark_snapshot_installs_total"));
    }
  }
}
