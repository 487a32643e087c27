package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.it.chaos.UniqueKeyWriters.AcknowledgedPut;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.DataDirInspector;
import io.tidemark.tools.harness.PowerLossSimulator;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A member that loses power, and with it unsynced creations, deletions and renames, must start
 * again with every write that it has acknowledged. {@code -Dit.rounds=N} sets the number of power
 * failures in the long tests.
 */
class PowerLossIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int ROUNDS = Integer.getInteger("it.rounds", 20);

  /** Five such values fill a log segment. */
  private static final int VALUE_BYTES = 200 << 10;

  /** About twice the number of directory entries that a member changes while it starts. */
  private static final int MAX_CHANGES = 150;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  private final List<AcknowledgedPut> acknowledged = new ArrayList<>();

  @BeforeEach
  void requireSimulator() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "the simulator cannot intercept Go's I/O");
    assumeTrue(PowerLossSimulator.isAvailable(), "requires gcc");
  }

  /** No snapshot is taken, so nothing but the log roll itself can fsync the log's directory. */
  @Test
  @Tag("chaos")
  void survivesLossOfAllUnsyncedEntriesAfterLogRoll() {
    ProcessCluster cluster =
        clustersExtension.start(ClusterSpec.of(1).withPowerLoss().flags("--snapshot-count=5000"));
    write(cluster, 0, "k", 12);

    powerOff(
        cluster,
        0,
        new Random(1) {
          @Override
          public boolean nextBoolean() {
            return false;
          }
        });

    cluster.restart(0);
    DurabilityAssertions.assertAllMembersContain(cluster, acknowledged, VALUE_BYTES);
  }

  /** Interrupts recovery, log rolls, snapshots, purges and RocksDB's flushes. */
  @ParameterizedTest(name = "--wal-dir: {0}")
  @ValueSource(booleans = {false, true})
  @Tag("long")
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void survivesPowerLossAfterAnyChange(boolean walDir) {
    Random random = newRandom();
    ProcessCluster cluster = startSingleMember(walDir);
    for (int round = 0; round < ROUNDS; round++) {
      powerOff(cluster, 0, random);
      try (UniqueKeyWriters load =
          UniqueKeyWriters.start(round + "-", cluster.clients(), 1, VALUE_BYTES)) {
        runUntilKilled(cluster.member(0), 1 + random.nextInt(MAX_CHANGES));
        acknowledged.addAll(load.stop());
      }
    }
    powerOff(cluster, 0, random);
    cluster.restart(0);
    DurabilityAssertions.assertAllMembersContain(cluster, acknowledged, VALUE_BYTES);
  }

  @ParameterizedTest(name = "--wal-dir: {0}")
  @ValueSource(booleans = {false, true})
  @Tag("long")
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void survivesPowerLossDuringFirstStart(boolean walDir) {
    Random random = newRandom();
    ProcessCluster cluster = startSingleMember(walDir);
    for (int round = 0; round < ROUNDS; round++) {
      powerOff(cluster, 0, random);
      Directories.deleteRecursively(cluster.member(0).spec().dataDir());
      runUntilKilled(cluster.member(0), 1 + random.nextInt(40));
      powerOff(cluster, 0, random);
      cluster.restart(0);
    }
  }

  @Test
  @Tag("long")
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void survivesPowerLossDuringSnapshotInstall() {
    Random random = newRandom();
    ProcessCluster cluster = clustersExtension.start(withFrequentSnapshots(3));
    for (int round = 0; round < ROUNDS; round++) {
      int leader = cluster.awaitLeader();
      int victim = cluster.otherThan(leader);
      // The leader retains its log for the receiver of the last snapshot until that is up to date.
      write(cluster, victim, round + "-up", 12);
      long lastIndex = cluster.client(leader).status().orThrow().getRaftIndex();
      powerOff(cluster, victim, random);
      for (int i = 0; DataDirInspector.of(cluster, leader).firstLogIndex() <= lastIndex + 1; i++) {
        write(cluster, leader, round + "-down" + i + "-", 5);
      }
      MemberProcess member = cluster.member(victim);
      start(member, 1 + random.nextInt(MAX_CHANGES));
      Await.until(
          "the member to die or catch up",
          TIMEOUT,
          () -> !member.isAlive() || member.recentOutput().contains("ready to serve"));
      powerOff(cluster, victim, random);
      cluster.restart(victim);
    }
    DurabilityAssertions.assertAllMembersContain(cluster, acknowledged, VALUE_BYTES);
  }

  private static ClusterSpec withFrequentSnapshots(int members) {
    return ClusterSpec.of(members)
        .withPowerLoss()
        .flags("--snapshot-count=10", "--snapshot-catchup-entries=1");
  }

  /** The WAL directory is below the data directory, because the simulator watches only that. */
  private ProcessCluster startSingleMember(boolean walDir) {
    return clustersExtension.register(
        withFrequentSnapshots(1)
            .start(spec ->
                walDir ? spec.withFlags("--wal-dir=" + spec.dataDir() + "/disk/wal") : spec));
  }

  private void write(ProcessCluster cluster, int member, String prefix, int puts) {
    try (UniqueKeyWriters load =
        UniqueKeyWriters.start(prefix, List.of(cluster.client(member)), 1, VALUE_BYTES)) {
      Await.until(puts + " puts", TIMEOUT, () -> load.acknowledgedCount() >= puts);
      acknowledged.addAll(load.stop());
    }
  }

  private static void start(MemberProcess member, int changesUntilKilled) {
    MemberSpec spec = member.spec();
    member.setSpec(spec.withEnvironment(PowerLossSimulator.dieAfter(changesUntilKilled)));
    member.start();
    member.setSpec(spec);
  }

  private static void runUntilKilled(MemberProcess member, int changes) {
    start(member, changes);
    assertEquals(128 + 9, member.awaitExit(TIMEOUT), member::recentOutput);
  }

  private static void powerOff(ProcessCluster cluster, int member, Random random) {
    System.out.println(
        "power loss: "
            + cluster.powerLossSimulator(member).powerOff(cluster.member(member), random));
  }

  private static Random newRandom() {
    long seed = ChaosTestRunner.newSeed();
    System.out.println("seed " + seed);
    return new Random(seed);
  }
}
