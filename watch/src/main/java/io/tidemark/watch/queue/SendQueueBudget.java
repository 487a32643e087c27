package io.tidemark.watch.queue;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bytes and events queued for all streams of the member.
 *
 * <p>Beyond the bound it lends half as much again, to streams whose owners have taken everything.
 * Those that it refuses are called back when half of that is paid back. Thread: any.
 */
public final class SendQueueBudget {
  /** Heap cost of an event beside its encoded bytes: three objects and a place in a list. */
  public static final int EVENT_OVERHEAD_BYTES = 68;

  private final long maxBytes;
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong events = new AtomicLong();

  /** At most one for each stream. */
  private final Set<Runnable> waiters = ConcurrentHashMap.newKeySet();

  public SendQueueBudget(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  boolean fits(long additionalBytes, long additionalEvents) {
    return heapBytes() + additionalBytes + EVENT_OVERHEAD_BYTES * additionalEvents <= maxBytes;
  }

  /**
   * Whether one more list may be queued, of any size.
   *
   * @param onCapacity called when it is worth asking again, if not, and perhaps anyway; doesn't
   *     block
   */
  boolean tryOvercommit(Runnable onCapacity) {
    // While some wait, others mustn't keep the loans above where those are called.
    if (heapBytes() <= (hasWaiters() ? lowWatermark() : maxBytes + maxBytes / 2)) {
      return true;
    }
    waiters.add(onCapacity);
    return heapBytes() <= lowWatermark(); // who freed that meanwhile may have found nobody to call
  }

  /** After bytes were freed, under no lock. */
  void notifyWaiters() {
    if (hasWaiters() && heapBytes() <= lowWatermark()) {
      for (Runnable onCapacity : waiters) {
        if (waiters.remove(onCapacity)) {
          onCapacity.run();
        }
      }
    }
  }

  /** Its stream has ended. */
  void removeWaiter(Runnable onCapacity) {
    waiters.remove(onCapacity);
  }

  /** Whether a stream waits for what others hold. */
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
