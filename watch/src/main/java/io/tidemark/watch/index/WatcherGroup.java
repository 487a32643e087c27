package io.tidemark.watch.index;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds who is interested in a change: a sorted map for single keys, a tree of distinct ranges.
 * Equal interests share a group, so that ten thousand watchers on one prefix cost one match.
 * Thread: one.
 *
 * @param <M> who is interested
 */
public final class WatcherGroup<M> implements EventFilter {
  private final NavigableMap<ByteString, WatcherSet<M>> keyWatchers =
      new TreeMap<>(KeyComparator::compare);
  private final IntervalTree<M> ranges = new IntervalTree<>();
  private final List<IntervalNode<M>> found = new ArrayList<>();
  private long matches;

  /** The group for this interest; the caller adds its member. */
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

  /** Drops a group that lost its last member. */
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

  /** Makes {@code chain} the groups of the keys that {@code owner} is about. */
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
   * Collects the events of one batch in the groups they belong to, in operation order.
   *
   * @param maxMatches pairs of a change and a group, which overlapping ranges multiply; as many as
   *     the batch has changes are always allowed, so that it is never too much for one group
   * @return the groups that got events; their pending lists must be taken before the next match.
   *     Null if there are more pairs, and then nothing is collected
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

  /** The pairs of the last {@link #match}. */
  public long matches() {
    return matches;
  }

  /** Looks at every interest. */
  @Override
  public KeyRange span() {
    return chains().stream().map(chain -> chain.range).reduce(KeyRange::span).orElse(KeyRange.ALL);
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

  /** Every member of every group. */
  public List<M> watchers() {
    List<M> watchers = new ArrayList<>();
    chains().forEach(chain -> addWatchers(chain, watchers));
    return watchers;
  }

  /** The first group of each key and of each range. */
  private List<WatcherSet<M>> chains() {
    List<WatcherSet<M>> chains = new ArrayList<>(keyWatchers.values());
    List<IntervalNode<M>> nodes = new ArrayList<>();
    ranges.collectAll(nodes);
    nodes.forEach(node -> chains.add(Objects.requireNonNull(node.sets)));
    return chains;
  }

  private static <M> void addWatchers(WatcherSet<M> chain, List<M> watchers) {
    for (WatcherSet<M> set = chain; set != null; set = set.next) {
      for (int i = 0; i < set.size(); i++) {
        watchers.add(set.get(i));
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
