package io.tidemark.server.service.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class BackupThrottleTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;

  private final BackupThrottle pace = new BackupThrottle(0, 5);

  @Test
  void worksOnWhileNobodyWrites() {
    for (long now = 0; now < 1_000; now++) {
      assertEquals(0, pace.restAt(now * MILLI, 5));
    }
  }

  @Test
  void restsNineTimesAsLongAsItHasWorkedWhileThereAreWrites() {
    assertEquals(0, pace.restAt(MILLI / 2, 6), "it has hardly begun");
    assertEquals(9 * MILLI, pace.restAt(MILLI, 6));
    assertEquals(0, pace.restAt(10 * MILLI + MILLI / 2, 7), "it has worked on at 10 ms");
    assertEquals(18 * MILLI, pace.restAt(12 * MILLI, 7));
    assertEquals(27 * MILLI, pace.restAt(33 * MILLI, 7), "the last write isn't long ago");
    assertEquals(0, pace.restAt(200 * MILLI, 7), "nobody has written since");
  }

  @Test
  void restsGetShorterWithTheMinutes() {
    assertEquals(0, pace.restAt(30 * SECOND - MILLI, 5));
    assertEquals(8 * MILLI, pace.restAt(30 * SECOND, 6));
    assertEquals(0, pace.restAt(90 * SECOND, 6));
    assertEquals(6 * MILLI, pace.restAt(90 * SECOND + MILLI, 7));
    assertEquals(0, pace.restAt(3_600 * SECOND, 7));
    assertEquals(2 * MILLI, pace.restAt(3_600 * SECOND + MILLI, 8));
  }

  @Test
  void aLongPieceOfWorkIsFollowedByAShortRest() {
    assertEquals(50 * MILLI, pace.restAt(5_000 * MILLI, 6));
  }
}
