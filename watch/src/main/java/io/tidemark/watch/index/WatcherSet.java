package io.tidemark.watch.index;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Watchers that receive exactly the same events, because they have the same range, filters, {@code
 * prev_kv} option and keys-only option. One match and one event list serve them all. Sets with the
 * same range form a linked chain.
 *
 * <p>There is a set for each watched key, and most have one watcher, so the watchers are kept in a
 * plain array, which takes half the memory of a list.
 *
 * @param <M> the watcher type
 */
public final class WatcherSet<M> {
  private final boolean noPut;
  private final boolean noDelete;
  private final boolean prevKv;
  private final boolean keysOnly;
  private @Nullable Object[] watchers = new @Nullable Object[1];
  private int size;

  final KeyRange range;

  /** The node in the interval tree, or null for a single key. */
  final @Nullable IntervalNode<M> node;

  /** The next set with the same range. */
  @Nullable WatcherSet<M> next;

  /**
   * The events that the dispatcher sends to all watchers of this set at the end of its iteration.
   */
  public @Nullable EventBatch eventBatch;

  private List<EncodedEvent> pending = List.of();

  /** Saturates, because it is only compared with much smaller limits. */
  private int pendingBytes;

  WatcherSet(WatchSpec spec, @Nullable IntervalNode<M> node, @Nullable WatcherSet<M> next) {
    this.range = spec.range();
    this.noPut = spec.noPut();
    this.noDelete = spec.noDelete();
    this.prevKv = spec.prevKv();
    this.keysOnly = spec.options().keysOnly();
    this.node = node;
    this.next = next;
  }

  boolean hasSameOptions(WatchSpec spec) {
    return noPut == spec.noPut()
        && noDelete == spec.noDelete()
        && prevKv == spec.prevKv()
        && keysOnly == spec.options().keysOnly();
  }

  /**
   * Returns the set with the spec's filters and options in the linked list that starts at {@code
   * chain}, or null if there is none.
   */
  static <M> @Nullable WatcherSet<M> find(@Nullable WatcherSet<M> chain, WatchSpec spec) {
    for (WatcherSet<M> set = chain; set != null; set = set.next) {
      if (set.hasSameOptions(spec)) {
        return set;
      }
    }
    return null;
  }

  /** Unlinks a set and returns the new head of the chain. */
  static <M> @Nullable WatcherSet<M> without(WatcherSet<M> chain, WatcherSet<M> removed) {
    if (chain == removed) {
      return removed.next;
    }
    for (WatcherSet<M> set = chain; set.next != null; set = set.next) {
      if (set.next == removed) {
        set.next = removed.next;
        break;
      }
    }
    return chain;
  }

  public int size() {
    return size;
  }

  @SuppressWarnings("unchecked") // The array holds only instances of M.
  public M get(int slot) {
    if (slot >= size) {
      throw new IndexOutOfBoundsException(slot);
    }
    return (M) watchers[slot];
  }

  /** Returns a copy of the watchers. */
  @SuppressWarnings("unchecked") // The array holds only instances of M.
  public List<M> toList() {
    return Arrays.asList((M[]) Arrays.copyOf(watchers, size));
  }

  /** Adds a watcher and returns its index in this set. */
  public int add(M watcher) {
    if (size == watchers.length) {
      watchers = Arrays.copyOf(watchers, size + Math.max(1, size / 2));
    }
    watchers[size] = watcher;
    return size++;
  }

  public M removeLast() {
    M last = get(size - 1);
    size--;
    watchers[size] = null;
    return last;
  }

  public void set(int slot, M watcher) {
    watchers[slot] = watcher;
  }

  /** Returns whether a change passes the NOPUT and NODELETE filters. */
  boolean passesFilters(boolean deletion) {
    return deletion ? !noDelete : !noPut;
  }

  boolean wantsPrevKv() {
    return prevKv;
  }

  /**
   * Adds change {@code index} to the pending events unless it is filtered out.
   *
   * @return whether it became the first pending event
   */
  boolean offer(RevisionEvents batch, int index) {
    if (!passesFilters(batch.isDeletion(index))) {
      return false;
    }
    RevisionEvents source = keysOnly ? batch.keysOnly() : batch;
    EncodedEvent event = prevKv ? source.withPrevKv(index) : source.withoutPrevKv(index);
    pendingBytes = (int) Math.min(Integer.MAX_VALUE, pendingBytes + event.size());
    if (pending.isEmpty()) {
      pending = List.of(event);
      return true;
    }
    if (pending.size() == 1) {
      pending = new ArrayList<>(pending);
    }
    pending.add(event);
    return false;
  }

  public long pendingBytes() {
    return pendingBytes;
  }

  public List<EncodedEvent> pending() {
    return pending;
  }

  /** Returns and clears the events that were matched to this set since the last call. */
  public List<EncodedEvent> takePending() {
    List<EncodedEvent> events = pending;
    pending = List.of();
    pendingBytes = 0;
    return events;
  }
}
