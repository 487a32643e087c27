package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.DataDirInspector;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Kills a member in each phase of a snapshot install, as observed from its data directory. The
 * member must restart, catch up, and end up with the same data as the others.
 */
@ResourceIntensive
class SnapshotInstallCrashIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int VALUE_BYTES = 32 << 10;
  private static final int WRITERS = 4;

  /** How many entries beyond the killed member's last index the other members must have purged. */
  private static final int MARGIN_ENTRIES = 20;

  /** The phases of a snapshot install, in order. */
  private enum InstallPhase {
    /** Some snapshot files have arrived. */
    RECEIVING("applyBeforeOpenSnapshot") {
      @Override
      boolean isReached(DataDirInspector files, PreInstallState preInstall) {
        return files.isReceivingSnapshot();
      }
    },
    /** All files have arrived and the snapshot is in its final location. */
    RECEIVED("applyBeforeOpenSnapshot") {
      @Override
      boolean isReached(DataDirInspector files, PreInstallState preInstall) {
        return files.latestSnapshotIndex() >= preInstall.lastIndex() + MARGIN_ENTRIES;
      }
    },
    /** A new store is being created from the snapshot. */
    COPYING("raftBeforeApplySnap") {
      @Override
      boolean isReached(DataDirInspector files, PreInstallState preInstall) {
        return files.highestStoreNumber() > preInstall.storeGeneration();
      }
    },
    /** The new store has become the current store. */
    SWAPPED("raftAfterApplySnap") {
      @Override
      boolean isReached(DataDirInspector files, PreInstallState preInstall) {
        return files.currentStoreNumber() > preInstall.storeGeneration();
      }
    };

    /**
     * The next failpoint after this phase. The member blocks there, so that a late kill still hits
     * the phase.
     */
    final String failpoint;

    InstallPhase(String failpoint) {
      this.failpoint = failpoint;
    }

    abstract boolean isReached(DataDirInspector files, PreInstallState preInstall);
  }

  /** A member's current store number and last log index before it installs the snapshot. */
  private record PreInstallState(int storeGeneration, long lastIndex) {}

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  @Tag("long")
  void recoversFromKillInEachInstallPhase() {
    killInEachPhase(20);
  }

  @Test
  @Tag("long")
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void recoversFromKillInEachInstallPhaseOfLargeSnapshot() {
    killInEachPhase(150);
  }

  private void killInEachPhase(int snapshotCount) {
    assumeTrue(
        Product.underTest() == Product.TIDEMARK, "depends on Tidemark's data directory layout");
    ProcessCluster cluster =
        clustersExtension.start(ClusterSpec.of(3).flags("--snapshot-count=" + snapshotCount));
    List<UniqueKeyWriters.AcknowledgedPut> acknowledged = new ArrayList<>();
    for (InstallPhase phase : InstallPhase.values()) {
      int victim = cluster.otherThan(cluster.awaitLeader());
      // The leader retains its log for 30 s for the receiver of the last snapshot, unless that
      // member is up to date at a checkpoint. A single writer on the victim ensures that it is.
      try (UniqueKeyWriters load =
          UniqueKeyWriters.start(phase + "-up", List.of(cluster.client(victim)), 1, VALUE_BYTES)) {
        load.awaitAcknowledged(2 * snapshotCount, TIMEOUT);
        acknowledged.addAll(load.stop());
      }
      long lastIndex = cluster.client(victim).status().orThrow().getRaftIndex();
      cluster.kill(victim);
      acknowledged.addAll(writeUntilPurged(cluster, victim, phase, lastIndex));
      killDuringInstall(cluster, victim, phase, lastIndex);
      cluster.restart(victim);
    }
    DurabilityAssertions.assertAllMembersContain(cluster, acknowledged, VALUE_BYTES);
  }

  /** Writes until the other members have purged the log entries that the victim lacks. */
  private static List<UniqueKeyWriters.AcknowledgedPut> writeUntilPurged(
      ProcessCluster cluster, int victim, InstallPhase phase, long lastIndex) {
    List<MemberClient> others = cluster.allBut(victim).stream().map(cluster::client).toList();
    try (UniqueKeyWriters load =
        UniqueKeyWriters.start(phase + "-down", others, WRITERS, VALUE_BYTES)) {
      for (int member : cluster.allBut(victim)) {
        Await.until(
            "the Raft log of member " + member + " to be purged past index " + lastIndex,
            TIMEOUT,
            () ->
                DataDirInspector.of(cluster, member).firstLogIndex() > lastIndex + MARGIN_ENTRIES);
      }
      return load.stop();
    }
  }

  private static void killDuringInstall(
      ProcessCluster cluster, int victim, InstallPhase phase, long lastIndex) {
    DataDirInspector files = DataDirInspector.of(cluster, victim);
    PreInstallState preInstall = new PreInstallState(files.currentStoreNumber(), lastIndex);
    MemberProcess process = cluster.member(victim);
    MemberSpec originalSpec = process.spec();
    process.setSpec(
        originalSpec.withEnvironment(
            Map.of("GOFAIL_FAILPOINTS", phase.failpoint + "=sleep(600000)")));
    process.start();
    process
        .output()
        .awaitLine("the Raft log to open", line -> line.contains("opened Raft log"), TIMEOUT);
    Await.untilTransient(
        phase + " on member " + victim, TIMEOUT, () -> phase.isReached(files, preInstall));
    cluster.kill(victim);
    assertFalse(
        process.recentOutput().contains("ready to serve"),
        "the member finished the install before it was killed");
    process.setSpec(originalSpec);
  }
}
