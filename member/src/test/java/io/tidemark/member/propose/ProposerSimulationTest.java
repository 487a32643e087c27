package io.tidemark.member.propose;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.collect.EnumMultiset;
import com.google.common.collect.Multiset;
import io.tidemark.member.propose.ProposerSimulation.Event;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.model.MvccLimits;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks on {@link ProposerSimulation}s that each command is applied at most once, and that its
 * caller is told the truth. {@code -Dproposer.seed=n} runs one schedule.
 */
class ProposerSimulationTest {
  @TempDir private Path directory;

  @Test
  void commandsAreAppliedOnceAndTheirOutcomesAreHonest() {
    Long fixed = Long.getLong("proposer.seed");
    if (fixed != null) {
      simulate(fixed, 1);
    } else {
      assertEquals(EnumSet.allOf(Event.class), simulate(1, 100).elementSet());
    }
  }

  @Test
  @Tag("long")
  void soTheyAreWithFreshSeeds() {
    long first = new Random().nextLong(1L << 48);
    assertEquals(EnumSet.allOf(Event.class), simulate(first, 5_000).elementSet());
  }

  private Multiset<Event> simulate(long firstSeed, int schedules) {
    Multiset<Event> reached = EnumMultiset.create(Event.class);
    // A reload reads the deduplicator's rows of all schedules in the store.
    for (int first = 0; first < schedules; first += 20) {
      try (MvccStore store =
          MvccStore.open(directory.resolve("store" + first), MvccLimits.defaults())) {
        SimulatedCommitLog log = new SimulatedCommitLog(store);
        for (long seed = firstSeed + first;
            seed < firstSeed + Math.min(schedules, first + 20);
            seed++) {
          try {
            // Some schedules have more entries than the deduplicator remembers.
            new ProposerSimulation(seed, log, reached).run(seed % 20 == 0 ? 3_000 : 150);
          } catch (AssertionError | RuntimeException failure) {
            throw new AssertionError("-Dproposer.seed=" + seed, failure);
          }
        }
      }
    }
    System.out.println(reached);
    return reached;
  }
}
