package io.tidemark.raftcore.ratis.workaround;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.util.AwaitForSignal;

/**
 * A signal that lasts until it was waited for.
 *
 * <p>Ratis's own is lost when it comes between a thread's last look at what there is to do and its
 * wait: that thread then sleeps for its whole time-out beside entries to send or to apply, a tenth
 * of a second and more. For one waiting thread; any may signal.
 */
public final class StickySignal extends AwaitForSignal {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition condition = lock.newCondition();

  @GuardedBy("lock")
  private boolean signaled;

  public StickySignal(String name) {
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

  /** Returns whether there was a signal. Without time to wait none is taken. */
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
