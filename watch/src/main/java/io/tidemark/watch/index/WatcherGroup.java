package io.tidemark.watch.index;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the watchers that match a change; the counterpart of etcd's {@code watcherGroup}. It
 * indexes single keys in a sorted map and ranges in an interval tree. Watchers with the same range
 * and options share a {@link WatcherSet}, so any number of watchers on one prefix cost one match.
 * Not thread-safe.
 *
 * @param <M> the watcher type
 */
public final class WatcherGroup<M> implements EventFilter {
  private final NavigableMap<ByteString, WatcherSet<M>> keyWatchers =
      new TreeMap<>(KeyComparator::compare);
  private final IntervalTree<M> ranges = new IntervalTree<>();
  private final List<IntervalNode<M>> found = new ArrayList<>();
  private long matches;

  /**
   * Returns the set for the spec's range and options, creating it if necessary. The caller adds the
   * watcher.
   */
  public WatcherSet<M> getOrCreateSet(WatchSpec spec) {
    boolean single = spec.range().isSingle();
    IntervalNode<M> node = single ? null : ranges.getOrAdd(spec.range());
    WatcherSet<M> chain = node == null ? keyWatchers.get(spec.range().key()) : node.sets;
    WatcherSet<M> set = WatcherSet.find(chain, spec);
    if (set == null) {
      set = new WatcherSet<>(spec, node, chain);
      setChain(set, set);
    }
    return set;
  }

  /** Removes a set if it has no watchers left. */
  public void removeIfEmpty(WatcherSet<M> set) {
    if (set.size() > 0) {
      return;
    }
    IntervalNode<M> node = set.node;
    WatcherSet<M> chain = node == null ? keyWatchers.get(set.range.key()) : node.sets;
    if (chain != null) {
      setChain(set, WatcherSet.without(chain, set));
    }
  }

  /**
   * Makes {@code chain} the head of the linked list of watcher sets on the range of {@code owner};
   * null removes the range from the index.
   */
  private void setChain(WatcherSet<M> owner, @Nullable WatcherSet<M> chain) {
    IntervalNode<M> node = owner.node;
    if (node == null) {
      if (chain == null) {
        keyWatchers.remove(owner.range.key());
      } else {
        keyWatchers.put(chain.range.key(), chain);
      }
      return;
    }
    node.sets = chain;
    if (chain == null) {
      ranges.remove(node);
    }
  }

  /**
   * Appends each event of one revision, in order, to the pending events of every {@link WatcherSet}
   * that watches its key.
   *
   * @param maxMatches the limit on (change, set) pairs, which overlapping ranges multiply; one pair
   *     per change is always allowed, so that a single set never exceeds it
   * @return the sets that received events, whose pending lists must be taken before the next call;
   *     or null if the limit is exceeded, in which case no events are kept
   */
  public @Nullable List<WatcherSet<M>> match(RevisionEvents batch, long maxMatches) {
    List<WatcherSet<M>> matchedSets = new ArrayList<>();
    long allowed = Math.max(maxMatches, batch.size());
    matches = 0;
    for (int i = 0; i < batch.size(); i++) {
      ByteString key = batch.key(i);
      collect(keyWatchers.get(key), batch, i, matchedSets);
      if (!ranges.isEmpty()) {
        found.clear();
        ranges.stab(key, found);
        for (IntervalNode<M> node : found) {
          collect(node.sets, batch, i, matchedSets);
        }
      }
      if (matches > allowed) {
        matchedSets.forEach(WatcherSet::takePending);
        return null;
      }
    }
    return matchedSets;
  }

  /**
   * Returns how many (change, watcher set) pairs the last {@link #match} found, as a measure of its
   * work.
   */
  public long matches() {
    return matches;
  }

  /** Returns the distinct ranges that are watched, in linear time. */
  @Override
  public List<KeyRange> ranges() {
    List<KeyRange> watched = new ArrayList<>();
    keyWatchers.values().forEach(chain -> watched.add(chain.range));
    ranges.forEach(KeyRange.ALL, node -> watched.add(node.range));
    return watched;
  }

  @Override
  public boolean matches(ByteString key, boolean deletion) {
    return anySetMatches(key, set -> set.passesFilters(deletion));
  }

  @Override
  public boolean needsPrevKv(ByteString key, boolean deletion) {
    return anySetMatches(key, set -> set.wantsPrevKv() && set.passesFilters(deletion));
  }

  private boolean anySetMatches(ByteString key, Predicate<WatcherSet<M>> predicate) {
    if (anyOf(keyWatchers.get(key), predicate)) {
      return true;
    }
    found.clear();
    ranges.stab(key, found);
    for (IntervalNode<M> node : found) {
      if (anyOf(node.sets, predicate)) {
        return true;
      }
    }
    return false;
  }

  private static <M> boolean anyOf(
      @Nullable WatcherSet<M> chain, Predicate<WatcherSet<M>> predicate) {
    for (WatcherSet<M> set = chain; set != null; set = set.next) {
      if (predicate.test(set)) {
        return true;
      }
    }
    return false;
  }

  /** Returns the watchers of all sets. */
  public List<M> watchers() {
    List<M> watchers = new ArrayList<>();
    forEach(KeyRange.ALL, watchers::add);
    return watchers;
  }

  /**
   * Visits the watchers whose ranges overlap {@code range}, which must not be empty. The visitor
   * must not modify this group.
   */
  public void forEach(KeyRange range, Consumer<M> visitor) {
    Map<ByteString, WatcherSet<M>> keys =
        range.isUnbounded()
            ? keyWatchers.tailMap(range.key())
            : keyWatchers.subMap(range.key(), range.exclusiveEnd());
    keys.values().forEach(chain -> visitChain(chain, visitor));
    ranges.forEach(range, node -> visitChain(Objects.requireNonNull(node.sets), visitor));
  }

  private static <M> void visitChain(WatcherSet<M> chain, Consumer<M> visitor) {
    for (WatcherSet<M> set = chain; set != null; set = set.next) {
      for (int i = 0; i < set.size(); i++) {
        visitor.accept(set.get(i));
      }
    }
  }

  private void collect(
      @Nullable WatcherSet<M> chain,
      RevisionEvents batch,
      int index,
      List<WatcherSet<M>> matchedSets) {
    for (WatcherSet<M> set = chain; set != null; set = set.next) {
      matches++;
      if (set.offer(batch, index)) {
        matchedSets.add(set);
      }
    }
  }
}
