package io.tidemark.watch.queue;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory budget shared by the send queues of all streams of a member.
 *
 * <p>The limit is soft: a stream whose queue is empty may still queue one batch while usage is
 * within 150% of the limit. Blocked streams are notified when usage falls to the low watermark of
 * 125%. Thread-safe.
 */
public final class SendQueueBudget {
  /** The heap overhead of an event beyond its encoded bytes: three objects and a list slot. */
  public static final int EVENT_OVERHEAD_BYTES = 68;

  private final long maxBytes;
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong events = new AtomicLong();

  /** The callbacks of the blocked streams, at most one per stream. */
  private final Set<Runnable> waiters = ConcurrentHashMap.newKeySet();

  public SendQueueBudget(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  boolean fits(long additionalBytes, long additionalEvents) {
    return heapBytes() + additionalBytes + EVENT_OVERHEAD_BYTES * additionalEvents <= maxBytes;
  }

  /**
   * Returns whether a stream with an empty queue may exceed the limit by one batch of any size.
   *
   * @param onCapacity called when a rejected caller should retry, and possibly spuriously; must not
   *     block
   */
  boolean tryOvercommit(Runnable onCapacity) {
    // While streams are blocked, other streams must not keep usage above the low watermark and
    // starve them.
    if (heapBytes() <= (hasWaiters() ? lowWatermark() : maxBytes + maxBytes / 2)) {
      return true;
    }
    waiters.add(onCapacity);
    // Check again: a concurrent release may have run before this waiter was added.
    return heapBytes() <= lowWatermark();
  }

  /**
   * Notifies the blocked streams if usage is at or below the low watermark. Call after freeing
   * bytes, with no lock held.
   */
  void notifyWaiters() {
    if (hasWaiters() && heapBytes() <= lowWatermark()) {
      for (Runnable onCapacity : waiters) {
        if (waiters.remove(onCapacity)) {
          onCapacity.run();
        }
      }
    }
  }

  /** Removes the callback of a closed stream. */
  void removeWaiter(Runnable onCapacity) {
    waiters.remove(onCapacity);
  }

  /** Returns whether any stream is blocked on the budget. */
  public boolean hasWaiters() {
    return !waiters.isEmpty();
  }

  private long lowWatermark() {
    return maxBytes + maxBytes / 4;
  }

  private long heapBytes() {
    return bytes.get() + EVENT_OVERHEAD_BYTES * events.get();
  }

  void add(long additionalBytes, long additionalEvents) {
    bytes.addAndGet(additionalBytes);
    events.addAndGet(additionalEvents);
  }

  public long bytes() {
    return bytes.get();
  }

  public long events() {
    return events.get();
  }
}
