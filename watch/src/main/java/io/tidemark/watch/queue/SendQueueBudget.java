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
  public static final int EVENT_BYTES = 68;

  private final long bytesMax;
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong events = new AtomicLong();

  /** At most one for each stream. */
  private final Set<Runnable> refused = ConcurrentHashMap.newKeySet();

  public SendQueueBudget(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  boolean fits(long moreBytes, long moreEvents) {
    return heapBytes() + moreBytes + EVENT_BYTES * moreEvents <= bytesMax;
  }

  /**
   * Whether one more list may be queued, of any size.
   *
   * @param onRoom called when it is worth asking again, if not, and perhaps anyway; doesn't block
   */
  boolean lends(Runnable onRoom) {
    // While some wait, others mustn't keep the loans above where those are called.
    if (heapBytes() <= (isShort() ? halfPaidBack() : bytesMax + bytesMax / 2)) {
      return true;
    }
    refused.add(onRoom);
    return heapBytes() <= halfPaidBack(); // who freed that meanwhile may have found nobody to call
  }

  /** After bytes were freed, under no lock. */
  void callRefused() {
    if (isShort() && heapBytes() <= halfPaidBack()) {
      for (Runnable onRoom : refused) {
        if (refused.remove(onRoom)) {
          onRoom.run();
        }
      }
    }
  }

  /** Its stream has ended. */
  void forget(Runnable onRoom) {
    refused.remove(onRoom);
  }

  /** Whether a stream waits for what others hold. */
  public boolean isShort() {
    return !refused.isEmpty();
  }

  private long halfPaidBack() {
    return bytesMax + bytesMax / 4;
  }

  private long heapBytes() {
    return bytes.get() + EVENT_BYTES * events.get();
  }

  void add(long moreBytes, long moreEvents) {
    bytes.addAndGet(moreBytes);
    events.addAndGet(moreEvents);
  }

  public long bytes() {
    return bytes.get();
  }

  public long events() {
    return events.get();
  }
}
