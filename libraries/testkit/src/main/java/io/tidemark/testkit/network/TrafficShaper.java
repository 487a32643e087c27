package io.tidemark.testkit.network;

import java.time.Duration;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;

/**
 * Whether, and with what delay, a {@link TcpRelay} forwards data in one direction. Shared by all
 * its connections. A change applies to all data that is sent after the setter has returned.
 * Thread-safe.
 */
final class TrafficShaper {
  static final Supplier<Duration> NO_DELAY = () -> Duration.ZERO;

  private static final int SEGMENT_BYTES = 1448;
  private static final Duration MIN_RETRANSMISSION_TIMEOUT = Duration.ofMillis(200);

  private final AtomicLong bytes = new AtomicLong();
  private volatile IntToLongFunction distanceNanos = chunkBytes -> 0;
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

  /** See {@link RelayNetwork#setDistance}. */
  void setDistance(Duration roundTrip, double loss, Random random) {
    distanceNanos =
        chunkBytes -> {
          double segments = Math.ceil((double) chunkBytes / SEGMENT_BYTES);
          boolean lost = random.nextDouble() >= Math.pow(1 - loss, segments);
          return roundTrip.toNanos() / 2
              + (lost ? roundTrip.plus(MIN_RETRANSMISSION_TIMEOUT).toNanos() : 0);
        };
  }

  /**
   * Returns how many nanoseconds to delay the data of one socket read, and counts the read if it is
   * delayed or held back by a fault.
   */
  long onChunk(int chunkBytes) {
    bytes.addAndGet(chunkBytes);
    long delayNanos = delay.get().toNanos();
    if (delayNanos > 0 || !open) {
      affectedChunks.incrementAndGet();
    }
    return delayNanos + distanceNanos.applyAsLong(chunkBytes);
  }

  long bytes() {
    return bytes.get();
  }

  long affectedChunks() {
    return affectedChunks.get();
  }
}
