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
  private final NavigableMap<ByteString, WatcherSet<M>> keys =
      new TreeMap<>(KeyComparator::compare);
  private final IntervalTree<M> ranges = new IntervalTree<>();
  private final List<IntervalNode<M>> found = new ArrayList<>();
  private long matches;

  /** The group for this interest; the caller adds its member. */
  public WatcherSet<M> group(WatchSpec spec) {
    boolean single = spec.range().isSingle();
    IntervalNode<M> span = single ? null : ranges.getOrAdd(spec.range());
    WatcherSet<M> chain = span == null ? keys.get(spec.range().key()) : span.groups;
    WatcherSet<M> group = WatcherSet.find(chain, spec);
    if (group == null) {
      group = new WatcherSet<>(spec, span, chain);
      keep(group, group);
    }
    return group;
  }

  /** Drops a group that lost its last member. */
  public void dropIfEmpty(WatcherSet<M> group) {
    if (group.size() > 0) {
      return;
    }
    IntervalNode<M> span = group.span;
    WatcherSet<M> chain = span == null ? keys.get(group.range.key()) : span.groups;
    if (chain != null) {
      keep(group, WatcherSet.without(chain, group));
    }
  }

  /** Makes {@code chain} the groups of the keys that {@code of} is about. */
  private void keep(WatcherSet<M> of, @Nullable WatcherSet<M> chain) {
    IntervalNode<M> span = of.span;
    if (span == null) {
      if (chain == null) {
        keys.remove(of.range.key());
      } else {
        keys.put(chain.range.key(), chain);
      }
      return;
    }
    span.groups = chain;
    if (chain == null) {
      ranges.remove(span);
    }
  }

  /**
   * Collects the events of one batch in the groups they belong to, in operation order.
   *
   * @param matchesMax pairs of a change and a group, which overlapping ranges multiply; as many as
   *     the batch has changes are always allowed, so that it is never too much for one group
   * @return the groups that got events; their pending lists must be taken before the next match.
   *     Null if there are more pairs, and then nothing is collected
   */
  public @Nullable List<WatcherSet<M>> match(RevisionEvents batch, long matchesMax) {
    List<WatcherSet<M>> touched = new ArrayList<>();
    long allowed = Math.max(matchesMax, batch.size());
    matches = 0;
    for (int i = 0; i < batch.size(); i++) {
      ByteString key = batch.key(i);
      collect(keys.get(key), batch, i, touched);
      if (!ranges.isEmpty()) {
        found.clear();
        ranges.find(key, found);
        for (IntervalNode<M> span : found) {
          collect(span.groups, batch, i, touched);
        }
      }
      if (matches > allowed) {
        touched.forEach(WatcherSet::takePending);
        return null;
      }
    }
    return touched;
  }

  /** The pairs of the last {@link #match}. */
  public long matches() {
    return matches;
  }

  /** Looks at every interest. */
  @Override
  public KeyRange span() {
    return chains().stream()
        .map(chain -> chain.range)
        .reduce(KeyRange::including)
        .orElse(KeyRange.ALL);
  }

  @Override
  public boolean inChange(ByteString key, boolean deletion) {
    return isWanted(key, group -> group.takes(deletion));
  }

  @Override
  public boolean inPrevious(ByteString key, boolean deletion) {
    return isWanted(key, group -> group.wantsPrevious() && group.takes(deletion));
  }

  private boolean isWanted(ByteString key, Predicate<WatcherSet<M>> wants) {
    if (anyOf(keys.get(key), wants)) {
      return true;
    }
    found.clear();
    ranges.find(key, found);
    for (IntervalNode<M> span : found) {
      if (anyOf(span.groups, wants)) {
        return true;
      }
    }
    return false;
  }

  private static <M> boolean anyOf(@Nullable WatcherSet<M> chain, Predicate<WatcherSet<M>> wants) {
    for (WatcherSet<M> group = chain; group != null; group = group.next) {
      if (wants.test(group)) {
        return true;
      }
    }
    return false;
  }

  /** Every member of every group. */
  public List<M> members() {
    List<M> members = new ArrayList<>();
    chains().forEach(chain -> addMembers(chain, members));
    return members;
  }

  /** The first group of each key and of each range. */
  private List<WatcherSet<M>> chains() {
    List<WatcherSet<M>> chains = new ArrayList<>(keys.values());
    List<IntervalNode<M>> spans = new ArrayList<>();
    ranges.all(spans);
    spans.forEach(span -> chains.add(Objects.requireNonNull(span.groups)));
    return chains;
  }

  private static <M> void addMembers(WatcherSet<M> chain, List<M> members) {
    for (WatcherSet<M> group = chain; group != null; group = group.next) {
      for (int i = 0; i < group.size(); i++) {
        members.add(group.member(i));
      }
    }
  }

  private void collect(
      @Nullable WatcherSet<M> chain, RevisionEvents batch, int index, List<WatcherSet<M>> touched) {
    for (WatcherSet<M> group = chain; group != null; group = group.next) {
      matches++;
      if (group.offer(batch, index)) {
        touched.add(group);
      }
    }
  }
}
