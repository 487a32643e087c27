package io.tidemark.jetcd.cache;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/** Exponential backoff from 100 ms. Jitter shortens each delay by up to half. */
final class Backoff {
  private Backoff() {}

  static Duration after(int consecutiveFailures, Duration max) {
    long millis = Math.min(max.toMillis(), 100L << Math.min(consecutiveFailures - 1, 30));
    return Duration.ofMillis(ThreadLocalRandom.current().nextLong(millis / 2, millis + 1));
  }
}
