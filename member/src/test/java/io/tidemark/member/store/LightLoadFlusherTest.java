package io.tidemark.member.store;

import static io.tidemark.member.store.LightLoadFlusher.INTERVAL_BYTES;
import static io.tidemark.member.store.LightLoadFlusher.MIN_INTERVAL;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests when the store is flushed early. */
final class LightLoadFlusherTest {
  private final AtomicInteger flushes = new AtomicInteger();
  private final LightLoadFlusher flusher = new LightLoadFlusher(flushes::incrementAndGet, 0);
  private long nowNanos;

  @Test
  void fewBytesAreNotFlushedHoweverOld() {
    apply(INTERVAL_BYTES - 1, Duration.ofDays(1));
    assertEquals(0, flushes.get());

    apply(1, Duration.ZERO);
    assertEquals(1, flushes.get());
  }

  @Test
  void onlyTheIntervalsOfALightLoadAreFlushed() {
    for (int i = 0; i < 10; i++) {
      apply(INTERVAL_BYTES, MIN_INTERVAL.minusNanos(1));
    }
    assertEquals(0, flushes.get());

    for (int i = 0; i < 10; i++) {
      apply(INTERVAL_BYTES / 2, MIN_INTERVAL.dividedBy(2));
    }
    assertEquals(5, flushes.get());
  }

  private void apply(int bytes, Duration after) {
    nowNanos += after.toNanos();
    flusher.onApplied(bytes, nowNanos);
  }
}
