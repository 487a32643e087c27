package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.it.client.MemberClient;
import io.tidemark.it.harness.ClusterSpec;
import io.tidemark.it.harness.DataDirInspector;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.process.Await;
import io.tidemark.it.process.MemberProcess;
import io.tidemark.it.process.MemberSpec;
import io.tidemark.it.process.Product;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A member that needs a snapshot is killed at each step of taking it in, as its files show the step
 * from outside: it starts again, catches up, and holds the same as the others.
 */
@ResourceIntensive
class SnapshotInstallCrashIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int VALUE_BYTES = 32 << 10;
  private static final int WRITERS = 4;

  /** Entries beyond the last of the dead that the others' logs must have given up. */
  private static final int MARGIN = 20;

  /** Steps of an install in their order. */
  private enum InstallPhase {
    /** Some files came. */
    RECEIVING("applyBeforeOpenSnapshot") {
      @Override
      boolean isReached(DataDirInspector files, PreInstallState before) {
        return files.isReceiving();
      }
    },
    /** All files came; the snapshot is in its place. */
    RECEIVED("applyBeforeOpenSnapshot") {
      @Override
      boolean isReached(DataDirInspector files, PreInstallState before) {
        return files.newestSnapshot() >= before.lastIndex() + MARGIN;
      }
    },
    /** A new store is made out of it. */
    COPYING("raftBeforeApplySnap") {
      @Override
      boolean isReached(DataDirInspector files, PreInstallState before) {
        return files.newestStore() > before.store();
      }
    },
    /** The new store is the live one. */
    SWAPPED("raftAfterApplySnap") {
      @Override
      boolean isReached(DataDirInspector files, PreInstallState before) {
        return files.liveStore() > before.store();
      }
    };

    /** The next failpoint. The member waits there, so that a late kill does not miss the step. */
    final String failpoint;

    InstallPhase(String failpoint) {
      this.failpoint = failpoint;
    }

    abstract boolean isReached(DataDirInspector files, PreInstallState before);
  }

  /** A member's live store and last log index before it installs the snapshot. */
  private record PreInstallState(int store, long lastIndex) {}

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  @Tag("chaos")
  void killedAtEachStep() {
    killAtEachStep(20);
  }

  @Test
  @Tag("long")
  void killedAtEachStepOfALargeSnapshot() {
    killAtEachStep(150);
  }

  private void killAtEachStep(int snapshotCount) {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "looks at files of ours");
    ProcessCluster cluster =
        clusters.start(ClusterSpec.of(3).flags("--snapshot-count=" + snapshotCount));
    List<UniqueKeyWriters.AcknowledgedPut> acknowledged = new ArrayList<>();
    for (InstallPhase step : InstallPhase.values()) {
      int victim = cluster.otherThan(cluster.awaitLeader());
      // The leader keeps its log for the receiver of the last snapshot for 30 s, unless that member
      // is up to date at a checkpoint. One writer through the victim ensures that it is.
      try (UniqueKeyWriters load =
          UniqueKeyWriters.start(step + "-up", List.of(cluster.client(victim)), 1, VALUE_BYTES)) {
        load.awaitAcknowledged(2 * snapshotCount, LIMIT);
        acknowledged.addAll(load.stop());
      }
      long last = cluster.client(victim).status().answer().getRaftIndex();
      cluster.kill(victim);
      acknowledged.addAll(writeUntilPurged(cluster, victim, step, last));
      killInstalling(cluster, victim, step, last);
      cluster.restart(victim);
    }
    DurabilityAssertions.assertHolds(cluster, acknowledged, VALUE_BYTES);
  }

  /** Writes until the other members have purged the log entries that the victim lacks. */
  private static List<UniqueKeyWriters.AcknowledgedPut> writeUntilPurged(
      ProcessCluster cluster, int victim, InstallPhase step, long last) {
    List<MemberClient> others = cluster.allBut(victim).stream().map(cluster::client).toList();
    try (UniqueKeyWriters load =
        UniqueKeyWriters.start(step + "-down", others, WRITERS, VALUE_BYTES)) {
      for (int member : cluster.allBut(victim)) {
        Await.until(
            "the log of member " + member + " to begin after entry " + last,
            LIMIT,
            () -> DataDirInspector.of(cluster, member).oldestLogEntry() > last + MARGIN);
      }
      return load.stop();
    }
  }

  private static void killInstalling(
      ProcessCluster cluster, int victim, InstallPhase step, long last) {
    DataDirInspector files = DataDirInspector.of(cluster, victim);
    PreInstallState before = new PreInstallState(files.liveStore(), last);
    MemberProcess process = cluster.member(victim);
    MemberSpec plain = process.spec();
    process.respec(plain.with(Map.of("GOFAIL_FAILPOINTS", step.failpoint + "=sleep(600000)")));
    process.start();
    process.output().awaitLine("the log to open", line -> line.contains("opened Raft log"), LIMIT);
    Await.moment(step + " on member " + victim, LIMIT, () -> step.isReached(files, before));
    cluster.kill(victim);
    assertFalse(process.recentOutput().contains("ready to serve"), "too late");
    process.respec(plain);
  }
}
