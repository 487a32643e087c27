package io.tidemark.testkit.network;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Whether, and with what delay, a {@link TcpRelay} forwards data in one direction. Shared by all
 * its connections. A change applies to all data that is sent after the setter has returned.
 * Thread-safe.
 */
final class TrafficShaper {
  static final Supplier<Duration> NO_DELAY = () -> Duration.ZERO;

  private final AtomicLong affectedChunks = new AtomicLong();
  private volatile boolean open = true;
  private volatile Supplier<Duration> delay = NO_DELAY;

  boolean isOpen() {
    return open;
  }

  void setOpen(boolean open) {
    this.open = open;
  }

  void setDelay(Supplier<Duration> delay) {
    this.delay = delay;
  }

  /**
   * Returns how many nanoseconds to delay the data of one socket read, and counts the read if it is
   * delayed or held back.
   */
  long onChunk() {
    long delayNanos = delay.get().toNanos();
    if (delayNanos > 0 || !open) {
      affectedChunks.incrementAndGet();
    }
    return delayNanos;
  }

  long affectedChunks() {
    return affectedChunks.get();
  }
}
