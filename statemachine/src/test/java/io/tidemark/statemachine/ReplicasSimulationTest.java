package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import net.jqwik.api.sessions.JqwikSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A deterministic simulation in which three replicas apply one log with every kind of command: KV,
 * transaction, lease, compaction, membership, auth, alarm and feature level. Replicas progress
 * independently, crash between writes, restart, receive entries that they have already applied, and
 * install each other's snapshots. Every entry must have the same effect on every replica and on
 * every replay.
 *
 * <p>The simulation is single-threaded and the seed determines each step. {@code -Dreplicas.seed=n}
 * runs one seed; {@code -Dreplicas.seeds=n} runs n seeds.
 */
final class ReplicasSimulationTest {
  private static final int REPLICAS = 3;
  private static final int STEPS = 2_000;

  @TempDir Path directory;

  @Test
  @Tag("simulation")
  void replicasApplyEveryEntryIdentically() {
    simulate(Integer.getInteger("replicas.seeds", 4));
  }

  @Test
  @Tag("long")
  void replicasApplyEveryEntryIdenticallyForAMillionSteps() {
    simulate(500);
  }

  private void simulate(int seeds) {
    Long fixedSeed = Long.getLong("replicas.seed");
    long[] coverage = new long[3];
    for (long seed = fixedSeed == null ? 1 : fixedSeed;
        seed <= (fixedSeed == null ? seeds : fixedSeed);
        seed++) {
      long current = seed;
      JqwikSession.run(() -> simulate(current, coverage));
    }
    assertTrue(
        fixedSeed != null || (coverage[0] > 0 && coverage[1] > 0 && coverage[2] > 0),
        "the simulation must cover replayed entries, snapshot installs and duplicate batches");
  }

  private void simulate(long seed, long[] coverage) {
    Random random = new Random(seed);
    SimulatedLog log = new SimulatedLog(random, random.nextBoolean());
    List<SimulatedReplica> replicas = new ArrayList<>();
    try {
      for (int i = 0; i < REPLICAS; i++) {
        Path replicaDir = directory.resolve(seed + "-" + i);
        assertTrue(replicaDir.toFile().mkdir());
        replicas.add(new SimulatedReplica(replicaDir, log));
      }
      for (int step = 0; step < STEPS; step++) {
        step(random, log, replicas);
      }
      replicas.forEach(SimulatedReplica::applyAll);
      replicas.forEach(SimulatedReplica::verifyState);
      replicas.forEach(SimulatedReplica::crash);
      replicas.forEach(SimulatedReplica::applyAll);
      replicas.forEach(SimulatedReplica::verifyState);
    } catch (AssertionError | RuntimeException failure) {
      throw new AssertionError("-Dreplicas.seed=" + seed, failure);
    } finally {
      replicas.forEach(SimulatedReplica::close);
    }
    for (SimulatedReplica replica : replicas) {
      coverage[0] += replica.replayed();
      coverage[1] += replica.snapshotInstalls();
    }
    coverage[2] += log.duplicates();
  }

  private static void step(Random random, SimulatedLog log, List<SimulatedReplica> replicas) {
    SimulatedReplica replica = replicas.get(random.nextInt(REPLICAS));
    int roll = random.nextInt(1_000);
    if (roll < 450) {
      log.append();
    } else if (roll < 900) {
      replica.apply(1 + random.nextInt(6));
    } else if (roll < 940) {
      replica.verifyState();
    } else if (roll < 960) {
      replica.reapply(random.nextInt((int) log.size() + 1));
    } else if (roll < 980) {
      replica.flush();
    } else if (roll < 990) {
      replica.crash();
    } else if (roll < 993) {
      replica.restart();
    } else {
      replica.installSnapshotFrom(replicas.get(random.nextInt(REPLICAS)));
    }
  }
}
