package io.tidemark.raftcore.ratis.election;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Times are in milliseconds, and the election timeout is one second. */
final class CheckQuorumTimerTest {
  private static final long NEVER = -1_000_000;

  private final CheckQuorumTimer timer =
      new CheckQuorumTimer(Duration.ofMillis(100), Duration.ofSeconds(1));

  /**
   * Ticks once per heartbeat interval from {@code from} to {@code to}, and returns the times at
   * which the leader would step down.
   */
  private List<Long> stepDownTimes(long term, long from, long to, long lastQuorumResponse) {
    List<Long> lost = new ArrayList<>();
    for (long now = from; now <= to; now += 100) {
      if (timer.shouldCheck(now * 1_000_000, term)
          && now - lastQuorumResponse > timer.timeout().toMillis()) {
        timer.onQuorumLost(now * 1_000_000);
        lost.add(now);
      }
    }
    return lost;
  }

  @Test
  void detectsQuorumLossWithinHeartbeatAndRepeatsAfterGracePeriod() {
    assertEquals(List.of(3_600L, 4_100L), stepDownTimes(1, 0, 4_500, 2_050));
  }

  @Test
  void newTermAllowsThreeElectionTimeoutsForTheFirstResponses() {
    assertEquals(List.of(3_000L), stepDownTimes(1, 0, 3_000, NEVER));
    assertEquals(List.of(6_100L), stepDownTimes(2, 3_100, 6_100, NEVER));
    assertEquals(List.of(12_000L), stepDownTimes(3, 9_000, 12_000, NEVER));
  }

  @Test
  void pausedLeaderGetsGracePeriod() {
    assertEquals(List.of(), stepDownTimes(1, 0, 2_000, 2_000));
    assertEquals(List.of(9_500L), stepDownTimes(1, 9_000, 9_500, 2_000));
  }

  @Test
  void slightlyLateTickStillChecks() {
    assertEquals(List.of(), stepDownTimes(1, 0, 3_400, 2_000));
    assertEquals(List.of(4_000L), stepDownTimes(1, 4_000, 4_000, 2_000));
  }
}
