package io.tidemark.raftcore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Times are milliseconds; the election timeout is a second. */
final class QuorumCheckTest {
  private static final long NEVER = -1_000_000;

  private final QuorumCheck check = new QuorumCheck(Duration.ofMillis(100), Duration.ofSeconds(1));

  /** When it says to step down, asked each heartbeat between two times. */
  private List<Long> lostAt(long term, long from, long to, long majorityHeard) {
    return LongStream.iterate(from, now -> now <= to, now -> now + 100)
        .filter(
            now ->
                check.isLost(
                    now * 1_000_000, term, silence -> now - majorityHeard <= silence.toMillis()))
        .boxed()
        .toList();
  }

  @Test
  void silenceIsNoticedWithinAHeartbeatAndSaidAgainOnlyAfterAWhile() {
    assertEquals(List.of(3_600L, 4_100L), lostAt(1, 0, 4_500, 2_050));
  }

  @Test
  void eachFreshLeadershipHasTheWholeTime() {
    assertEquals(List.of(1_500L), lostAt(1, 0, 1_500, NEVER));
    assertEquals(List.of(3_100L), lostAt(2, 1_600, 3_100, NEVER));
    assertEquals(List.of(10_500L), lostAt(3, 9_000, 10_500, NEVER));
  }

  @Test
  void whoSleptWaitsForAnswersFirst() {
    assertEquals(List.of(), lostAt(1, 0, 2_000, 2_000));
    assertEquals(List.of(9_500L), lostAt(1, 9_000, 9_500, 2_000));
  }

  @Test
  void aLookThatIsALittleLateCounts() {
    assertEquals(List.of(), lostAt(1, 0, 3_400, 2_000));
    assertEquals(List.of(4_000L), lostAt(1, 4_000, 4_000, 2_000));
  }
}
