package io.tidemark.common.flow;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Bounds the responses that have been read from the store, and that clients have yet to take. No
 * one waits for this memory: an entry is evicted when it has not been used for a second, or when it
 * is the least recently used one and the cache is over its capacity. Its owner then reads it again.
 *
 * <p>Not thread-safe.
 */
public final class ReadAheadCache {
  /** How long an entry stays without being used. */
  public static final long MAX_IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** An entry that is used again within this time keeps its place, which saves two look-ups. */
  private static final long RESOLUTION_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final LongSupplier capacity;
  private final LongSupplier nanoClock;
  private final Set<Entry> leastRecentFirst = new LinkedHashSet<>();
  private long bytes;

  /** Something that can be read again. Compared by identity. */
  public abstract static class Entry {
    private long bytes;
    private long usedNanos;

    /** Drops what the entry holds. It has already left the cache. */
    protected abstract void onEvicted();
  }

  /**
   * Creates an empty cache.
   *
   * @param capacity in bytes; the most recently used entry stays even if it is larger
   */
  public ReadAheadCache(LongSupplier capacity, LongSupplier nanoClock) {
    this.capacity = capacity;
    this.nanoClock = nanoClock;
  }

  /** Adds an entry that is not in the cache. Evicts nothing; see {@link #evict}. */
  public void add(Entry entry, long entryBytes) {
    entry.bytes = entryBytes;
    entry.usedNanos = nanoClock.getAsLong();
    leastRecentFirst.add(entry);
    bytes += entryBytes;
  }

  /** Records that a client has taken a part of an entry. */
  public void touch(Entry entry) {
    long nowNanos = nanoClock.getAsLong();
    if (nowNanos - entry.usedNanos >= RESOLUTION_NANOS && leastRecentFirst.remove(entry)) {
      entry.usedNanos = nowNanos;
      leastRecentFirst.add(entry);
    }
  }

  /** Removes an entry, if it is in the cache. */
  public void remove(Entry entry) {
    if (leastRecentFirst.remove(entry)) {
      bytes -= entry.bytes;
    }
  }

  /** Evicts the entries that are due, and returns their number. */
  public int evict() {
    int evicted = 0;
    for (; nanosUntilEviction() <= 0; evicted++) {
      Entry eldest = leastRecentFirst.iterator().next();
      remove(eldest);
      eldest.onEvicted();
    }
    return evicted;
  }

  /** Returns the time until {@link #evict} has work, or the maximum if the cache is empty. */
  public long nanosUntilEviction() {
    if (leastRecentFirst.isEmpty()) {
      return Long.MAX_VALUE;
    }
    if (bytes > capacity.getAsLong() && leastRecentFirst.size() > 1) {
      return 0;
    }
    return leastRecentFirst.iterator().next().usedNanos + MAX_IDLE_NANOS - nanoClock.getAsLong();
  }

  public long bytes() {
    return bytes;
  }
}
