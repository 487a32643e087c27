package io.tidemark.tools.chaos.nemesis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.EnumSet;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that {@link FaultSchedule} is deterministic for a seed and covers every fault kind. */
class FaultScheduleTest {
  private static final List<FaultKind> ALL = List.of(FaultKind.values());

  private static List<ScheduledFault> steps(long seed, int count) {
    FaultSchedule faultSchedule = new FaultSchedule(ALL, seed);
    return Stream.generate(faultSchedule::next).limit(count).toList();
  }

  @Test
  void sameSeedGivesSameSteps() {
    assertEquals(steps(5, 100), steps(5, 100));
  }

  @Test
  void differentSeedGivesDifferentSteps() {
    assertNotEquals(steps(5, 20), steps(6, 20));
  }

  @Test
  void everyRoundHasEveryKind() {
    List<ScheduledFault> steps = steps(5, 3 * ALL.size());
    for (int round = 0; round < 3; round++) {
      EnumSet<FaultKind> kinds = EnumSet.noneOf(FaultKind.class);
      steps.subList(round * ALL.size(), (round + 1) * ALL.size()).forEach(s -> kinds.add(s.kind()));
      assertEquals(EnumSet.allOf(FaultKind.class), kinds);
    }
  }

  @Test
  void faultNamesRoundTrip() {
    for (FaultKind kind : ALL) {
      assertEquals(kind, FaultKind.of(kind.flagName()));
    }
    assertThrows(IllegalArgumentException.class, () -> FaultKind.of("flood"));
  }
}
