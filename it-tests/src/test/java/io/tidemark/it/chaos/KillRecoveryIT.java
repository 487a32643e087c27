package io.tidemark.it.chaos;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Kills each member in rotation under write load, shortly before its next snapshot, when it has the
 * most log entries to replay. The member must recover, and all members must end up identical and
 * contain every acknowledged write. The tests of repeated kills write at full rate.
 */
@ResourceIntensive
class KillRecoveryIT {
  /**
   * Only detects a hang. {@code scripts/compare} measures how long a killed member takes to serve.
   */
  private static final Duration PROGRESS_TIMEOUT = Duration.ofMinutes(3);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Tag("long")
  @Test
  void everyMemberRecoversFromKillWithLargeValues() {
    runKillRounds(3, 1 << 20, 2, Duration.ofMillis(200), 10);
  }

  @Tag("long")
  @Test
  @Timeout(value = 45, unit = TimeUnit.MINUTES)
  void membersRecoverFromRepeatedKillsWithSmallValues() {
    runKillRoundsAtFullRate(256, 16, 2_000);
  }

  /** Needs about 40 GB of disk space. */
  @Tag("long")
  @Test
  @Timeout(value = 45, unit = TimeUnit.MINUTES)
  void membersRecoverFromRepeatedKillsWithLargeValues() {
    runKillRoundsAtFullRate(1 << 20, 3, 100);
  }

  private void runKillRoundsAtFullRate(int valueBytes, int writers, int snapshotCount) {
    // At full rate, a restart misses more than one snapshot interval. It must replay the log, and
    // not wait for a snapshot of several gigabytes.
    runKillRounds(
        20, valueBytes, writers, Duration.ZERO, snapshotCount, "--snapshot-catchup-entries=1000");
  }

  private void runKillRounds(
      int rounds,
      int valueBytes,
      int writers,
      Duration thinkTime,
      int snapshotCount,
      String... flags) {
    ProcessCluster cluster =
        clustersExtension.start(
            ClusterSpec.of(3)
                .flags("--snapshot-count=" + snapshotCount, "--quota-backend-bytes=17179869184")
                .flags(flags));
    cluster.awaitLeader();
    List<UniqueKeyWriters.AcknowledgedPut> acknowledged = new ArrayList<>();
    List<Long> readyMillis = new ArrayList<>();
    long replayed = 0;
    for (int round = 0; round < rounds; round++) {
      int victim = round % 3;
      try (UniqueKeyWriters load =
          UniqueKeyWriters.start("r" + round + "-", cluster.clients(), writers, valueBytes)
              .withThinkTime(thinkTime)) {
        awaitSnapshotDue(cluster, victim, snapshotCount);
        cluster.kill(victim);
        load.awaitAcknowledged(writers, PROGRESS_TIMEOUT);
        readyMillis.add(timeStartupMillis(cluster, victim));
        replayed =
            Math.max(replayed, cluster.metrics(victim).get("tidemark_raft_replayed_entries"));
        load.awaitAcknowledged(writers, PROGRESS_TIMEOUT);
        acknowledged.addAll(load.stop());
      }
    }
    Collections.sort(readyMillis);
    System.out.printf(
        "%d rounds, %d bytes: %d puts, ready after %d ms (median), %d ms (worst), at most %d entries"
            + " replayed%n",
        rounds,
        valueBytes,
        acknowledged.size(),
        readyMillis.get(rounds / 2),
        readyMillis.get(rounds - 1),
        replayed);
    DurabilityAssertions.assertAllMembersContain(cluster, acknowledged, valueBytes);
  }

  /**
   * Waits until the member has applied at least 60% of the entries that trigger its next snapshot.
   */
  private static void awaitSnapshotDue(ProcessCluster cluster, int member, int snapshotCount) {
    Await.until(
        "a snapshot nearly due on member " + member,
        PROGRESS_TIMEOUT,
        () -> {
          MemberMetrics metrics = cluster.metrics(member);
          long entriesSinceSnapshot =
              metrics.get("tidemark_applied_index")
                  - Math.max(0, metrics.get("tidemark_snapshot_index"));
          return entriesSinceSnapshot >= snapshotCount * 6L / 10
              && entriesSinceSnapshot < snapshotCount;
        });
  }

  private static long timeStartupMillis(ProcessCluster cluster, int member) {
    long startNanos = System.nanoTime();
    cluster.member(member).start();
    cluster.member(member).awaitReadyLine(PROGRESS_TIMEOUT);
    long millis = Duration.ofNanos(System.nanoTime() - startNanos).toMillis();
    cluster.awaitServing(member);
    return millis;
  }
}
