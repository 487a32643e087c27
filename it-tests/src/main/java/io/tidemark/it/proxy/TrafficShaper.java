package io.tidemark.it.proxy;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * One direction of a link. Closed, it holds bytes back as a network that drops packets does: they
 * arrive after it opens again, in order. Open, each chunk waits for its delay; one that is lost
 * waits for its retransmission, and those behind it with it. Any thread.
 */
final class TrafficShaper {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  @GuardedBy("lock")
  private boolean open = true;

  @GuardedBy("lock")
  private long delayNanos;

  /** Chance of a chunk to be lost, and after how long it is sent again. */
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

  /** From now on chunks are lost by chance; 0 ends it. */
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

  /** How many chunks did not pass at once so far: held back, delayed or lost. */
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

  /** Blocks until a chunk that was read at {@code readNanos} may go on. */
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
