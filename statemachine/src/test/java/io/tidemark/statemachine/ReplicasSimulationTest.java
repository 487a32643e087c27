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
 * Three replicas apply one log of everything that there is to apply: keys, transactions, leases,
 * compactions, members, users, alarms. Each goes at its own pace, crashes between any two writes,
 * restarts, is handed entries that it has, and gets another one's snapshot. Every entry does the
 * same wherever and however often it is applied. No threads: the seed decides on each step. {@code
 * -Dreplicas.seed=n} runs one seed, {@code -Dreplicas.seeds=n} that many.
 */
final class ReplicasSimulationTest {
  private static final int REPLICAS = 3;
  private static final int STEPS = 2_000;

  @TempDir Path directory;

  @Test
  @Tag("simulation")
  void replicasApplyEveryEntryIdentically() {
    simulate(Integer.getInteger("replicas.seeds", 10));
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
        "a simulation without replayed entries, installs or batches that come again");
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
