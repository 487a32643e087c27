package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class AdjustableLeaseClockTest {
  private final AtomicLong systemClock = new AtomicLong(1_000);
  private final AdjustableLeaseClock clock = new AdjustableLeaseClock(systemClock::get);

  @Test
  void followsSystemClockAndCanBeAdvanced() {
    assertEquals(1_000, clock.nanos());
    systemClock.addAndGet(5);
    assertEquals(1_005, clock.nanos());
    clock.advance(Duration.ofNanos(100));
    assertEquals(1_105, clock.nanos());
    assertThrows(IllegalArgumentException.class, () -> clock.advance(Duration.ofNanos(-1)));
  }

  @Test
  void pausesAndResumesFromSameTime() {
    clock.pause();
    systemClock.addAndGet(50);
    clock.pause();
    assertEquals(1_000, clock.nanos());
    clock.advance(Duration.ofNanos(7));
    assertEquals(1_007, clock.nanos());
    clock.resume();
    assertEquals(1_007, clock.nanos());
    systemClock.addAndGet(3);
    clock.resume();
    assertEquals(1_010, clock.nanos());
  }
}
