package io.tidemark.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.tidemark.standby.SimulatedNetwork.Fault;
import io.tidemark.standby.StandbySimulation.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a {@link StandbySimulation} for each call of a promotion and each fault. {@code
 * -Dstandby.seed} repeats one run. The patches {@code standby-*} of {@code scripts/mutants} break
 * one rule each, which this test must notice.
 */
@Tag("simulation")
final class StandbySimulationTest {
  /** More than the calls of a promotion without a fault, so that some runs have none. */
  private static final int STEPS = 40;

  private static final int COMBINATIONS = STEPS * Fault.values().length;

  @TempDir Path directory;

  /** Returns the run after its end. */
  private StandbySimulation run(long seed) throws IOException {
    Random random = new Random(Long.reverse(seed) ^ (seed * 0x9e3779b97f4a7c15L));
    Scenario scenario =
        random.nextBoolean() ? Scenario.ORDINARY : Scenario.values()[1 + random.nextInt(3)];
    String version = random.nextInt(3) == 0 ? "3.7.5" : "3.5.21";
    Path store = Files.createTempDirectory(directory, "store");
    StandbySimulation simulation =
        new StandbySimulation(store, random.nextLong(), scenario, version);
    try (simulation) {
      simulation.run(
          Math.floorMod(seed, STEPS), Fault.values()[Math.floorMod(seed, COMBINATIONS) / STEPS]);
    } catch (AssertionError e) {
      throw new AssertionError(
          "seed %d, %s, etcd %s: %s%n%s"
              .formatted(
                  seed, scenario, version, e.getMessage(), String.join("\n", simulation.trace())),
          e);
    }
    MoreFiles.deleteRecursively(store, RecursiveDeleteOption.ALLOW_INSECURE);
    return simulation;
  }

  private void run(long first, int count) throws IOException {
    Long chosen = Long.getLong("standby.seed");
    for (long seed :
        chosen == null ? LongStream.range(first, first + count).toArray() : new long[] {chosen}) {
      var unused = run(seed);
    }
  }

  @Tag("slow")
  @Test
  void twoClustersNeverBothTakeWrites() throws IOException {
    run(0, COMBINATIONS);
  }

  @Tag("long")
  @Test
  void twoClustersNeverBothTakeWritesWithFreshSeeds() throws IOException {
    run(System.currentTimeMillis(), 20 * COMBINATIONS);
  }

  @Test
  void aSeedRepeatsItsRun() throws IOException {
    assertEquals(run(25).trace(), run(25).trace());
  }

  @Test
  void theFaultsReachTheLastCallOfAPromotion() throws IOException {
    try (StandbySimulation simulation =
        new StandbySimulation(directory, 1, Scenario.ORDINARY, "3.7.5")) {
      simulation.run(Integer.MAX_VALUE, Fault.CRASH);
      assertTrue(
          simulation.trace().stream().anyMatch(line -> line.endsWith("applied the promotion")));
      assertTrue(
          simulation.callsOfFirstPromotion() < STEPS,
          () -> simulation.callsOfFirstPromotion() + " calls");
    }
  }
}
