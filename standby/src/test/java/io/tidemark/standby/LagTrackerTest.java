package io.tidemark.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.tidemarkpb.StandbyStatus;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LagTrackerTest {
  private static final long SECOND = 1_000_000_000;

  private final LagTracker lag = new LagTracker(0);

  private List<Long> revisionsAndMillis(long localRevision, long seconds) {
    StandbyStatus.Builder status = lag.status(localRevision, seconds * SECOND);
    return List.of(status.getLagRevisions(), status.getLagMillis());
  }

  @Test
  void theLagIsTheAgeOfTheOldestMissingRevision() {
    lag.onSample(10, 5, SECOND);
    lag.onSample(20, 5, 2 * SECOND);
    assertEquals(List.of(15L, 3000L), revisionsAndMillis(5, 4));
    assertEquals(List.of(10L, 2000L), revisionsAndMillis(10, 4));
    assertEquals(List.of(0L, 0L), revisionsAndMillis(21, 4));
  }

  @Test
  void aSilentSourceMayHaveGoneOn() {
    assertEquals(List.of(0L, 1000L), revisionsAndMillis(1, 1));
    lag.onSample(10, 10, 2 * SECOND);
    lag.onFailure();
    assertEquals(List.of(0L, 7000L), revisionsAndMillis(10, 9));
  }
}
