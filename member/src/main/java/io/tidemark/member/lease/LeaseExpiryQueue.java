package io.tidemark.member.lease;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Orders lease IDs by the time of their next check for an expiry or a checkpoint, in 100 ms slots.
 * Comparable to etcd's {@code LeaseExpiredNotifier}.
 *
 * <p>Renewals do not update the queue: a lease that is still alive when checked is added again
 * under its new expiry time. Uses about 12 bytes per lease. Not thread-safe.
 *
 * <p>See also etcd's {@code findExpiredLeases}.
 */
final class LeaseExpiryQueue {
  private static final long SLOT_MILLIS = 100;

  /** A slot takes ten times the memory of an ID, so further leases share slots. */
  private static final int MAX_EXACT_SLOTS = 4096;

  /** Bounds the time for which one call delays renewals, because a check may read the store. */
  private static final int MAX_DRAINED_IDS = 16_384;

  private final TreeMap<Long, Slot> slots = new TreeMap<>();
  private long size;

  /** The slot that was due at the last drain. */
  private long due;

  void clear(long now) {
    due = Math.floorDiv(now, SLOT_MILLIS);
    slots.clear();
    size = 0;
  }

  /** Returns the number of queued IDs, including those of leases that no longer exist. */
  long size() {
    return size;
  }

  /**
   * Schedules a check of the lease for the time {@code millis}, rounded up to a multiple of 100 ms.
   * If there are many slots, a distant check may come up to 1/64 of its delay early.
   */
  void add(long millis, long id) {
    long slot = Math.floorDiv(millis + SLOT_MILLIS - 1, SLOT_MILLIS);
    if (slots.size() >= MAX_EXACT_SLOTS) {
      slot -= slot % Long.highestOneBit(Math.max(1, (slot - due) / 64));
    }
    slots.computeIfAbsent(slot, s -> new Slot()).add(id);
    size++;
  }

  /** Removes a batch of due IDs and passes each to the visitor, until the visitor returns false. */
  void drainDue(long now, LongPredicate visitor) {
    due = Math.floorDiv(now, SLOT_MILLIS);
    int drained = 0;
    boolean more = true;
    while (more) {
      Map.Entry<Long, Slot> first = slots.firstEntry();
      if (first == null || first.getKey() > due) {
        return;
      }
      Slot slot = first.getValue();
      while (more && slot.size > 0) {
        size--;
        more = visitor.test(slot.removeLast()) && ++drained < MAX_DRAINED_IDS;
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
