package io.tidemark.watch;

import static com.google.common.base.Preconditions.checkState;

import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A hash map from watch ID to watcher. It uses open addressing with linear probing, so that it
 * needs no object per entry. Not thread-safe.
 */
final class WatcherIdMap {
  /**
   * The hash multiplier, a random odd number. Clients choose watch IDs, so with a known multiplier
   * they could make all IDs collide.
   */
  private final long multiplier;

  /** The length is a power of two, and the load factor is at most 2/3. */
  private @Nullable Watcher[] slots = new @Nullable Watcher[2];

  private int size;

  /**
   * Creates an empty map.
   *
   * @param hashSeed must be unpredictable to clients; also determines the iteration order
   */
  WatcherIdMap(long hashSeed) {
    this.multiplier = new SplittableRandom(hashSeed).nextLong() | 1;
  }

  @Nullable Watcher get(long id) {
    return slots[slotOf(id)];
  }

  boolean contains(long id) {
    return get(id) != null;
  }

  /** Adds a watcher, whose ID must not be in the map. */
  void put(Watcher watcher) {
    if ((size + 1) * 3 > slots.length * 2) {
      grow();
    }
    int slot = slotOf(watcher.id);
    checkState(slots[slot] == null, "watch ID %s is already in use", watcher.id);
    slots[slot] = watcher;
    size++;
  }

  @Nullable Watcher remove(long id) {
    int slot = slotOf(id);
    Watcher removed = slots[slot];
    if (removed == null) {
      return null;
    }
    slots[slot] = null;
    size--;
    // Reinsert the entries up to the next free slot, because a lookup stops at a gap and would miss
    // them.
    int mask = slots.length - 1;
    for (int i = (slot + 1) & mask; slots[i] != null; i = (i + 1) & mask) {
      Watcher moved = slots[i];
      slots[i] = null;
      slots[slotOf(moved.id)] = moved;
    }
    return removed;
  }

  /** Visits all watchers. The visitor must not modify the map. */
  void forEach(Consumer<Watcher> visitor) {
    for (Watcher watcher : slots) {
      if (watcher != null) {
        visitor.accept(watcher);
      }
    }
  }

  /** Visible for testing: returns the length of the longest run of occupied slots. */
  int longestProbeSequence() {
    int longest = 0;
    int run = 0;
    for (Watcher watcher : slots) {
      run = watcher == null ? 0 : run + 1;
      longest = Math.max(longest, run);
    }
    return longest;
  }

  private void grow() {
    @Nullable Watcher[] old = slots;
    slots = new @Nullable Watcher[old.length * 2];
    for (Watcher watcher : old) {
      if (watcher != null) {
        slots[slotOf(watcher.id)] = watcher;
      }
    }
  }

  /** Returns the slot that holds {@code id}, or the free slot where it would be inserted. */
  private int slotOf(long id) {
    int mask = slots.length - 1;
    long mixed = id * multiplier;
    mixed = (mixed ^ (mixed >>> 32)) * multiplier;
    int slot = (int) (mixed >>> 32) & mask;
    for (Watcher occupant = slots[slot];
        occupant != null && occupant.id != id;
        occupant = slots[slot]) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }
}
