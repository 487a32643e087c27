package io.tidemark.testkit.network;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The faults in one direction of a {@link TcpRelay}, shared by its connections. A change applies to
 * all data that is sent after the setter has returned. Thread-safe.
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

  /** Returns the delay in nanoseconds of a chunk that has just been read. */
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
