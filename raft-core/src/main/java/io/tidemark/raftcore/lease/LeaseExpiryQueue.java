package io.tidemark.raftcore.lease;

import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Lease ids by the time at which somebody should look at them, in slots of 100 ms.
 *
 * <p>A renewal costs nothing here: a lease that turns out to live on is put back under its new
 * time. About 12 bytes a lease. One thread.
 */
final class LeaseExpiryQueue {
  private static final long SLOT_MILLIS = 100;

  private final TreeMap<Long, Slot> slots = new TreeMap<>();
  private long size;

  void clear() {
    slots.clear();
    size = 0;
  }

  /** How many ids wait, those of leases that have ended since included. */
  long size() {
    return size;
  }

  /** Look at the lease when the clock shows {@code millis}, or up to a slot later. */
  void add(long millis, long id) {
    slots
        .computeIfAbsent(Math.floorDiv(millis + SLOT_MILLIS - 1, SLOT_MILLIS), s -> new Slot())
        .add(id);
    size++;
  }

  /** Takes out what is due, one after the other, until the visitor says false. */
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
