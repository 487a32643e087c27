package io.tidemark.watch.index;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Members that want exactly the same events: same keys, same filters, same variant. One match and
 * one list of events serve all of them. Groups of the same keys form a chain.
 *
 * <p>Most groups have one member, and there is one group for each watched key: members stand in a
 * bare array, which costs half of a list.
 *
 * @param <M> who is interested
 */
public final class WatcherSet<M> {
  private final boolean noPut;
  private final boolean noDelete;
  private final boolean prevKv;
  private @Nullable Object[] watchers = new @Nullable Object[1];
  private int size;

  final KeyRange range;

  /** Place in the tree of ranges; null for a single key. */
  final @Nullable IntervalNode<M> node;

  /** The next group of the same keys. */
  @Nullable WatcherSet<M> next;

  /** What the dispatcher hands to all members at the end of its turn. */
  public @Nullable EventBatch eventBatch;

  private List<EncodedEvent> pending = List.of();
  private long pendingBytes;

  WatcherSet(WatchSpec spec, @Nullable IntervalNode<M> node, @Nullable WatcherSet<M> next) {
    this.range = spec.range();
    this.noPut = spec.noPut();
    this.noDelete = spec.noDelete();
    this.prevKv = spec.prevKv();
    this.node = node;
    this.next = next;
  }

  boolean hasSameOptions(WatchSpec spec) {
    return noPut == spec.noPut() && noDelete == spec.noDelete() && prevKv == spec.prevKv();
  }

  /** The group of this chain that serves these wishes. */
  static <M> @Nullable WatcherSet<M> find(@Nullable WatcherSet<M> chain, WatchSpec spec) {
    for (WatcherSet<M> set = chain; set != null; set = set.next) {
      if (set.hasSameOptions(spec)) {
        return set;
      }
    }
    return null;
  }

  /** The chain without one of its groups. */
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

  @SuppressWarnings("unchecked") // nothing else is ever put in
  public M get(int slot) {
    if (slot >= size) {
      throw new IndexOutOfBoundsException(slot);
    }
    return (M) watchers[slot];
  }

  /** Adds a member; says its slot. */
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

  /** Whether the filters let a change through. */
  boolean passesFilters(boolean deletion) {
    return deletion ? !noDelete : !noPut;
  }

  boolean wantsPrevKv() {
    return prevKv;
  }

  /** Takes change {@code index} of a batch unless it is filtered out; says if it was the first. */
  boolean offer(RevisionEvents batch, int index) {
    if (!passesFilters(batch.isDeletion(index))) {
      return false;
    }
    EncodedEvent event = prevKv ? batch.withPrevKv(index) : batch.withoutPrevKv(index);
    pendingBytes += event.size();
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

  /** The matched events of one batch, for all members; starts anew. */
  public List<EncodedEvent> takePending() {
    List<EncodedEvent> events = pending;
    pending = List.of();
    pendingBytes = 0;
    return events;
  }
}
