package io.tidemark.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class BackupThrottleTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;

  private final BackupThrottle throttle = new BackupThrottle(0, 5);

  @Test
  void doesNotPauseWithoutWrites() {
    for (long now = 0; now < 1_000; now++) {
      assertEquals(0, throttle.pauseNanos(now * MILLI, 5));
    }
  }

  @Test
  void pausesNineTimesTheWorkTimeDuringWrites() {
    assertEquals(0, throttle.pauseNanos(MILLI / 2, 6), "first work slice is not over");
    assertEquals(9 * MILLI, throttle.pauseNanos(MILLI, 6));
    assertEquals(
        0, throttle.pauseNanos(10 * MILLI + MILLI / 2, 7), "second work slice started at 10 ms");
    assertEquals(18 * MILLI, throttle.pauseNanos(12 * MILLI, 7));
    assertEquals(
        27 * MILLI, throttle.pauseNanos(33 * MILLI, 7), "last write is within the idle threshold");
    assertEquals(0, throttle.pauseNanos(200 * MILLI, 7), "store is idle");
  }

  @Test
  void pausesShortenAsBackupRunsLonger() {
    assertEquals(0, throttle.pauseNanos(30 * SECOND - MILLI, 5));
    assertEquals(8 * MILLI, throttle.pauseNanos(30 * SECOND, 6));
    assertEquals(0, throttle.pauseNanos(90 * SECOND, 6));
    assertEquals(6 * MILLI, throttle.pauseNanos(90 * SECOND + MILLI, 7));
    assertEquals(0, throttle.pauseNanos(3_600 * SECOND, 7));
    assertEquals(2 * MILLI, throttle.pauseNanos(3_600 * SECOND + MILLI, 8));
  }

  @Test
  void pauseIsCappedAfterLongWork() {
    assertEquals(50 * MILLI, throttle.pauseNanos(5_000 * MILLI, 6));
  }
}
