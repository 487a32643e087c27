package io.tidemark.raftcore.readindex;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.Executor;

/**
 * Tracks this member's applied index and runs actions that wait for a given index, like etcd's
 * {@code applyWait}.
 *
 * <p>The apply thread advances the index in O(1). Actions run on the completion executor, or inline
 * on the calling thread if the index has already been reached. Thread-safe.
 */
public final class AppliedIndexTracker {
  private final Executor completionExecutor;
  private volatile long applied;
  private volatile long minWaiterIndex = Long.MAX_VALUE;

  @GuardedBy("this")
  private final PriorityQueue<Waiter> waiters = new PriorityQueue<>();

  @GuardedBy("this")
  private long lastPurgeNanos = System.nanoTime();

  /** Creates a tracker that starts at the store's applied index. */
  public AppliedIndexTracker(long applied, Executor completionExecutor) {
    this.applied = applied;
    this.completionExecutor = completionExecutor;
  }

  /** Returns the applied index. */
  public long get() {
    return applied;
  }

  /**
   * Records that all entries up to {@code index} are visible to reads. Called on the apply thread.
   */
  public void advance(long index) {
    applied = index;
    if (minWaiterIndex <= index) {
      completionExecutor.execute(this::runReached);
    }
  }

  /** Runs an action once the applied index has reached {@code index}. The action must not block. */
  public void whenReached(long index, Runnable action) {
    whenReached(index, action, Long.MAX_VALUE);
  }

  /** Like {@link #whenReached(long, Runnable)}, but the action may be dropped after a timeout. */
  public void whenReached(long index, Runnable action, long timeoutNanos) {
    if (applied >= index) {
      action.run();
      return;
    }
    synchronized (this) {
      long now = System.nanoTime();
      if (now - lastPurgeNanos > timeoutNanos) {
        lastPurgeNanos = now;
        waiters.removeIf(waiter -> now - waiter.deadlineNanos > 0);
      }
      waiters.add(new Waiter(index, action, now + timeoutNanos));
      minWaiterIndex = Math.min(minWaiterIndex, index);
    }
    if (applied >= index) {
      runReached(); // a concurrent advance() may have missed the new waiter
    }
  }

  private void runReached() {
    List<Runnable> reached = new ArrayList<>();
    synchronized (this) {
      long now = applied;
      for (Waiter head = waiters.peek(); head != null && head.index <= now; ) {
        reached.add(waiters.remove().action);
        head = waiters.peek();
      }
      Waiter head = waiters.peek();
      minWaiterIndex = head == null ? Long.MAX_VALUE : head.index;
    }
    reached.forEach(Runnable::run);
  }

  private record Waiter(long index, Runnable action, long deadlineNanos)
      implements Comparable<Waiter> {
    @Override
    public int compareTo(Waiter other) {
      return Long.compare(index, other.index);
    }
  }
}
