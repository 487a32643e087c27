package io.tidemark.mvcc.read;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The operations that precede a read in the same transaction. Its instances share one index, so a
 * read costs the writes in its range, and not all of them. Used by one thread at a time.
 */
public final class EarlierWrites {
  /** For a read that follows no write. Nothing may be added to it. */
  public static final EarlierWrites NONE = new EarlierWrites();

  /** In place of the sub-revision of a key that does not exist. */
  static final int DELETED = -1;

  /** Keys that the same write was the first to change. */
  record Segment(KeyRange range, int position) {}

  private static final class Index {
    final KeyRangeSet changed = new KeyRangeSet();
    final NavigableMap<ByteString, Segment> segments = new TreeMap<>(KeyComparator::compare);

    /** For each key that is put, its sub-revision or {@link #DELETED}, by the write's position. */
    final NavigableMap<ByteString, NavigableMap<Integer, Integer>> puts =
        new TreeMap<>(KeyComparator::compare);

    /** The entries of {@link #puts} that the last write of their key has not deleted. */
    final NavigableMap<ByteString, NavigableMap<Integer, Integer>> undeleted =
        new TreeMap<>(KeyComparator::compare);

    /** A segment removes its stored keys, a put adds its key, and a deletion removes that again. */
    final KeyCountChanges counts = new KeyCountChanges();
  }

  private final Index index;
  private final int count;

  /** Starts a transaction. */
  public EarlierWrites() {
    this(new Index(), 0);
  }

  private EarlierWrites(Index index, int count) {
    this.index = index;
    this.count = count;
  }

  public boolean isEmpty() {
    return count == 0;
  }

  /** Returns these writes, which must be the latest of their transaction, and a put. */
  public EarlierWrites thenPut(ByteString key, int sub) {
    NavigableMap<Integer, Integer> versions = index.puts.computeIfAbsent(key, k -> new TreeMap<>());
    versions.put(count, sub);
    if (index.undeleted.put(key, versions) == null) {
      index.counts.add(count, key, store -> 1);
    }
    return then(KeyRange.single(key));
  }

  /** Like {@link #thenPut}, for a deletion. */
  public EarlierWrites thenDelete(KeyRange range) {
    Map<ByteString, NavigableMap<Integer, Integer>> deleted = range.partOf(index.undeleted);
    deleted.values().forEach(versions -> versions.put(count, DELETED));
    deleted.keySet().forEach(key -> index.counts.add(count, key, store -> -1));
    deleted.clear();
    return then(range);
  }

  private EarlierWrites then(KeyRange range) {
    for (KeyRange part : index.changed.complementIn(range)) {
      KeyRange keys = range.isSingle() ? range : part;
      index.segments.put(keys.key(), new Segment(keys, count));
      index.counts.add(count, keys.key(), store -> -store.count(keys));
    }
    index.changed.add(range);
    return new EarlierWrites(index, count + 1);
  }

  /** Returns the segment of a key, or null if these writes have not changed it. */
  @Nullable Segment segmentOf(ByteString key) {
    Map.Entry<ByteString, Segment> floor = index.segments.floorEntry(key);
    Segment segment = floor == null ? null : floor.getValue();
    return segment != null && segment.position < count && segment.range.contains(key)
        ? segment
        : null;
  }

  /**
   * Returns by how much these writes have changed the number of keys below a bound.
   *
   * @param bound null for none
   * @param before reads the state before the transaction
   */
  long countChangeBelow(@Nullable ByteString bound, RevisionReader before) {
    long change = index.counts.sumBelow(count, bound, before);
    Segment cut = bound == null ? null : segmentOf(bound);
    return bound == null || cut == null || cut.range.key().equals(bound)
        ? change
        : change + before.count(new KeyRange(bound, cut.range.rangeEnd()));
  }

  /** Returns the keys in a range that the transaction puts, with their present sub-revisions. */
  Iterator<Map.Entry<ByteString, Integer>> putsIn(KeyRange range, boolean descending) {
    NavigableMap<ByteString, Integer> subs =
        Maps.transformValues(range.partOf(index.puts), this::subOf);
    return (descending ? subs.descendingMap() : subs).entrySet().iterator();
  }

  private int subOf(NavigableMap<Integer, Integer> versions) {
    Map.Entry<Integer, Integer> last = versions.lowerEntry(count);
    return last == null ? DELETED : last.getValue();
  }
}
