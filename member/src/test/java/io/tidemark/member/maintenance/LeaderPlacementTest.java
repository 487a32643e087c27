package io.tidemark.member.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Times are in election timeouts, which here last a nanosecond. */
final class LeaderPlacementTest {
  private static final long SELF = 1;
  private static final LeaderPlacement.Voter HIGH = new LeaderPlacement.Voter(2, 9, true);
  private static final LeaderPlacement.Voter HIGHER = new LeaderPlacement.Voter(3, 10, true);

  private final LeaderPlacement placement = new LeaderPlacement(SELF, 5, Duration.ofNanos(1));
  private long now;

  /** Ticks until a transfer, and returns how long that took, or -1 after two hours. */
  private long timeUntilTransferTo(long id, LeaderPlacement.Voter... voters) {
    for (long start = now; now - start < 7200; now++) {
      OptionalLong chosen = placement.choose(List.of(voters), now);
      if (chosen.isPresent()) {
        assertEquals(id, chosen.getAsLong());
        return now - start;
      }
    }
    return -1;
  }

  @Test
  void theHighestPriorityIsChosenOnceItHasBeenHealthyForAWhile() {
    placement.onLeader(SELF, now);
    assertEquals(LeaderPlacement.HEALTHY_TIME, timeUntilTransferTo(3, HIGH, HIGHER));
  }

  @Test
  void anEqualOrUnhealthyVoterIsNeverChosen() {
    placement.onLeader(SELF, now);
    assertEquals(
        -1,
        timeUntilTransferTo(
            0, new LeaderPlacement.Voter(2, 5, true), new LeaderPlacement.Voter(3, 9, false)));
  }

  @Test
  void aVoterThatKeepsFallingBehindIsNeverChosen() {
    placement.onLeader(SELF, now);
    for (; now < 1000; now++) {
      boolean healthy = now % LeaderPlacement.HEALTHY_TIME != 0;
      assertEquals(
          OptionalLong.empty(),
          placement.choose(List.of(new LeaderPlacement.Voter(2, 9, healthy)), now));
    }
  }

  @Test
  void eachFailedTransferDoublesThePauseUpToALimit() {
    placement.onLeader(SELF, now);
    assertEquals(
        List.of(15L, 60L, 120L, 240L, 480L, 960L, 1920L, 3600L, 3600L),
        Stream.generate(() -> timeUntilTransferTo(2, HIGH)).limit(9).toList());
  }

  @Test
  void aVoterThatKeepsLosingTheLeadershipGetsItBackEverMoreRarely() {
    List<Long> waits = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      placement.onLeader(2, now);
      placement.onLeader(SELF, ++now);
      waits.add(timeUntilTransferTo(2, HIGH));
    }
    assertEquals(List.of(60L, 240L, 960L, 3600L), waits);
  }

  @Test
  void aLongTimeInOfficeEndsTheBackoff() {
    placement.onLeader(SELF, now);
    timeUntilTransferTo(2, HIGH);
    placement.onLeader(2, now);
    assertEquals(-1, timeUntilTransferTo(0));
    placement.onLeader(SELF, now);
    assertEquals(LeaderPlacement.MIN_BACKOFF, timeUntilTransferTo(2, HIGH));
  }
}
