package io.tidemark.raftcore.ratis.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.util.AwaitForSignal;

/**
 * A wake-up signal that stays set until a waiter consumes it.
 *
 * <p>Ratis's {@link AwaitForSignal} loses a signal that arrives after a thread has checked for work
 * and before it starts to wait. The thread then sleeps for its full timeout, 100 ms or more,
 * although there are entries to send or apply. This subclass remembers the signal. It supports one
 * waiting thread; any thread may signal.
 */
final class StickySignal extends AwaitForSignal {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition condition = lock.newCondition();

  @GuardedBy("lock")
  private boolean signaled;

  StickySignal(String name) {
    super(name);
  }

  @Override
  public void await() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      while (!signaled) {
        condition.await();
      }
      signaled = false;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits for a signal and returns whether one was consumed. With a timeout of zero or less,
   * returns false and leaves the signal set.
   */
  @Override
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    long remainingNanos = unit.toNanos(time);
    if (remainingNanos <= 0) {
      return false;
    }
    lock.lockInterruptibly();
    try {
      while (!signaled) {
        if (remainingNanos <= 0) {
          return false;
        }
        remainingNanos = condition.awaitNanos(remainingNanos);
      }
      signaled = false;
      return true;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void signal() {
    lock.lock();
    try {
      signaled = true;
      condition.signal();
    } finally {
      lock.unlock();
    }
  }
}
