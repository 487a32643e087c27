package io.tidemark.tools.proxy;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Applies blocking, latency and packet loss to one direction of a link. While the direction is
 * blocked, data is held and later delivered in order, as TCP does after a partition heals. A lost
 * chunk waits for its retransmission and delays the chunks behind it (head-of-line blocking).
 *
 * <p>Thread-safe.
 */
final class TrafficShaper {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  @GuardedBy("lock")
  private boolean open = true;

  @GuardedBy("lock")
  private long delayNanos;

  /** The probability that a chunk is lost and therefore delayed by {@link #retransmitNanos}. */
  @GuardedBy("lock")
  private double lossProbability;

  @GuardedBy("lock")
  private long retransmitNanos;

  @GuardedBy("lock")
  private Random random = new Random(0);

  @GuardedBy("lock")
  private long affectedChunks;

  @GuardedBy("lock")
  private boolean closed;

  void setOpen(boolean value) {
    lock.lock();
    try {
      open = value;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  void setDelay(Duration delay) {
    lock.lock();
    try {
      delayNanos = delay.toNanos();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Sets the probability of losing a chunk; 0 disables loss. */
  void setLoss(double probability, Duration retransmitDelay, long seed) {
    lock.lock();
    try {
      lossProbability = probability;
      retransmitNanos = retransmitDelay.toNanos();
      random = new Random(seed);
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Returns the number of chunks blocked, delayed or retransmitted so far. */
  long affectedChunks() {
    lock.lock();
    try {
      return affectedChunks;
    } finally {
      lock.unlock();
    }
  }

  void close() {
    lock.lock();
    try {
      closed = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Blocks until a chunk that was read at {@code readNanos} may be forwarded. */
  void awaitDelivery(long readNanos) throws InterruptedException {
    lock.lock();
    try {
      long retransmitDelay =
          lossProbability > 0 && random.nextDouble() < lossProbability ? retransmitNanos : 0;
      boolean counted = false;
      while (!closed) {
        long wait =
            readNanos
                + Math.max(delayNanos, lossProbability > 0 ? retransmitDelay : 0)
                - System.nanoTime();
        if (open && wait <= 0) {
          return;
        }
        affectedChunks += counted ? 0 : 1;
        counted = true;
        if (open) {
          changed.awaitNanos(wait);
        } else {
          changed.await();
        }
      }
    } finally {
      lock.unlock();
    }
  }
}
