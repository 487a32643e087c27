package io.tidemark.member.store;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class ApplyWatchdogTest {
  private static final long TIMEOUT = ApplyWatchdog.TIMEOUT.toNanos();
  private long nanos;
  private long progress;
  private final ApplyWatchdog watchdog = new ApplyWatchdog(() -> nanos);

  private boolean isStalledAfter(long elapsed) {
    nanos += elapsed;
    return watchdog.isStalled();
  }

  @Test
  void onlyAnOperationWithoutProgressIsStalled() {
    assertFalse(isStalledAfter(TIMEOUT));
    watchdog.run(
        () -> progress,
        () -> {
          assertFalse(isStalledAfter(TIMEOUT - 1));
          assertTrue(isStalledAfter(1));
          progress++;
          assertFalse(isStalledAfter(TIMEOUT));
          assertTrue(isStalledAfter(TIMEOUT));
        });
    assertFalse(isStalledAfter(TIMEOUT));
  }
}
