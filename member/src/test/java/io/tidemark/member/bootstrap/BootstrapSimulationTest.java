package io.tidemark.member.bootstrap;

import static io.tidemark.member.bootstrap.BootstrapSimulation.Fault.CRASH;
import static io.tidemark.member.bootstrap.BootstrapSimulation.Fault.EARLIER_VOLUME;
import static io.tidemark.member.bootstrap.BootstrapSimulation.Fault.PARTITION;
import static io.tidemark.member.bootstrap.BootstrapSimulation.Fault.RESIZE;
import static io.tidemark.member.bootstrap.BootstrapSimulation.Fault.SECOND_PROCESS;
import static io.tidemark.member.bootstrap.BootstrapSimulation.Fault.WIPE;
import static io.tidemark.member.bootstrap.BootstrapSimulation.Fault.WRONG_NAME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.bootstrap.BootstrapSimulation.Fault;
import java.util.EnumSet;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that members that exchange entries share one history, and that autopilot never removes a
 * member that still has its data and can be reached. {@code -Dbootstrap.seed=n} runs one schedule.
 */
final class BootstrapSimulationTest {
  private static final int GATE_SCHEDULES = 1_000;

  private final TimelineLogic logic = new TimelineLogic();

  @Test
  @Tag("simulation")
  void clustersNeverMix() {
    simulate(1, Integer.getInteger("bootstrap.seeds", GATE_SCHEDULES));
  }

  @Test
  @Tag("long")
  void clustersNeverMixInAHundredThousandSchedules() {
    long first = new SplittableRandom().nextLong(1L << 60);
    System.out.println("first seed: " + first);
    simulate(first, 100_000);
  }

  @Test
  @Tag("simulation")
  @Tag("slow")
  void findsTheFaultsOfIdentityByFlags() {
    assertFalse(finds(SimulatedRaft.MIXED, Set.of(WIPE, CRASH)), "wiping alone was safe");
    assertTrue(finds(SimulatedRaft.MIXED, Set.of(WIPE, EARLIER_VOLUME)));
    assertTrue(finds(SimulatedRaft.MIXED, Set.of(WIPE, RESIZE)));
    assertTrue(finds(SimulatedRaft.MIXED, Set.of(WIPE, WRONG_NAME)));
    assertTrue(finds(BootstrapSimulation.EVICTED, Set.of(SECOND_PROCESS)));
  }

  private static boolean finds(String violation, Set<Fault> faults) {
    for (long seed = 1; seed <= GATE_SCHEDULES; seed++) {
      try {
        new BootstrapSimulation(seed, new FlagsOnlyLogic(), true, faults).run();
      } catch (AssertionError e) {
        if (String.valueOf(e.getMessage()).startsWith(violation)) {
          return true;
        }
      }
    }
    return false;
  }

  private void simulate(long firstSeed, int schedules) {
    Long fixed = Long.getLong("bootstrap.seed");
    if (fixed != null) {
      var unused = simulate(fixed);
      return;
    }
    long replacements = 0;
    long rejections = 0;
    for (long seed = firstSeed; seed < firstSeed + schedules; seed++) {
      BootstrapSimulation simulation = simulate(seed);
      replacements += simulation.replacements();
      rejections += simulation.rejections();
    }
    System.out.println(replacements + " replacements, " + rejections + " rejected directories");
    assertTrue(replacements > schedules / 10 && rejections > schedules / 10);
    assertEquals(EnumSet.allOf(StartupDecision.Action.class), logic.actions);
  }

  /** Runs a seed with all faults, then without autopilot, and then without any loss of data. */
  private BootstrapSimulation simulate(long seed) {
    try {
      BootstrapSimulation all = run(seed, true, EnumSet.allOf(Fault.class));
      var unused = run(seed, false, EnumSet.complementOf(EnumSet.of(RESIZE, SECOND_PROCESS)));
      run(seed, seed % 2 == 0, Set.of(CRASH, PARTITION, WRONG_NAME)).assertRecovers();
      return all;
    } catch (AssertionError | RuntimeException failure) {
      throw new AssertionError("-Dbootstrap.seed=" + seed, failure);
    }
  }

  private BootstrapSimulation run(long seed, boolean autopilot, Set<Fault> faults) {
    BootstrapSimulation simulation = new BootstrapSimulation(seed, logic, autopilot, faults);
    simulation.run();
    return simulation;
  }
}
