package io.tidemark.member.lease;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Orders lease IDs by the time of their next expiry check, in 100 ms slots. Comparable to etcd's
 * {@code LeaseExpiredNotifier}.
 *
 * <p>Renewals do not update the queue: a lease that is still alive when checked is added again
 * under its new expiry time. Uses about 12 bytes per lease. Not thread-safe.
 *
 * <p>See also etcd's {@code findExpiredLeases}.
 */
final class LeaseExpiryQueue {
  private static final long SLOT_MILLIS = 100;

  private final TreeMap<Long, Slot> slots = new TreeMap<>();
  private long size;

  void clear() {
    slots.clear();
    size = 0;
  }

  /** Returns the number of queued IDs, including those of leases that no longer exist. */
  long size() {
    return size;
  }

  /**
   * Schedules a check of the lease for when the {@link LeaseClock} reads {@code millis}, rounded up
   * to a multiple of 100 ms.
   */
  void add(long millis, long id) {
    slots
        .computeIfAbsent(Math.floorDiv(millis + SLOT_MILLIS - 1, SLOT_MILLIS), s -> new Slot())
        .add(id);
    size++;
  }

  /** Removes each due ID and passes it to the visitor, until the visitor returns false. */
  void drainDue(long now, LongPredicate visitor) {
    long due = Math.floorDiv(now, SLOT_MILLIS);
    boolean more = true;
    while (more) {
      Map.Entry<Long, Slot> first = slots.firstEntry();
      if (first == null || first.getKey() > due) {
        return;
      }
      Slot slot = first.getValue();
      while (more && slot.size > 0) {
        size--;
        more = visitor.test(slot.removeLast());
      }
      if (slot.size == 0) {
        slots.remove(first.getKey());
      }
    }
  }

  private static final class Slot {
    private long[] ids = new long[2];
    private int size;

    void add(long id) {
      if (size == ids.length) {
        ids = Arrays.copyOf(ids, size + size / 2 + 1);
      }
      ids[size++] = id;
    }

    long removeLast() {
      return ids[--size];
    }
  }
}
