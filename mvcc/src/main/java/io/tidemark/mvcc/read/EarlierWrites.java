package io.tidemark.mvcc.read;

import com.google.common.collect.Iterables;
import com.google.common.collect.Iterators;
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

  private static final int DELETED = -1;

  /** Keys that the same write was the first to change. */
  static final class Segment {
    final KeyRange range;
    final int position;

    /** The keys that it had before the transaction, or -1 until they have been counted. */
    long storedKeys = -1;

    Segment(KeyRange range, int position) {
      this.range = range;
      this.position = position;
    }
  }

  private static final class Index {
    final KeyRangeSet changed = new KeyRangeSet();
    final NavigableMap<ByteString, Segment> segments = new TreeMap<>(KeyComparator::compare);

    /** For each key that is put, its sub-revision or {@link #DELETED}, by the write's position. */
    final NavigableMap<ByteString, NavigableMap<Integer, Integer>> puts =
        new TreeMap<>(KeyComparator::compare);

    /** The entries of {@link #puts} that the last write of their key has not deleted. */
    final NavigableMap<ByteString, NavigableMap<Integer, Integer>> undeleted =
        new TreeMap<>(KeyComparator::compare);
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
    index.undeleted.put(key, versions);
    return then(KeyRange.single(key));
  }

  /** Like {@link #thenPut}, for a deletion. */
  public EarlierWrites thenDelete(KeyRange range) {
    Map<ByteString, NavigableMap<Integer, Integer>> deleted = range.partOf(index.undeleted);
    deleted.values().forEach(versions -> versions.put(count, DELETED));
    deleted.clear();
    return then(range);
  }

  private EarlierWrites then(KeyRange range) {
    for (KeyRange part : index.changed.complementIn(range)) {
      index.segments.put(part.key(), new Segment(range.isSingle() ? range : part, count));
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

  /** Returns the segments that these writes have changed in a range, or that reach into it. */
  Iterable<Segment> segmentsIn(KeyRange range) {
    Segment first = segmentOf(range.key());
    KeyRange all = first == null ? range : range.span(first.range);
    return Iterables.filter(all.partOf(index.segments).values(), each -> each.position < count);
  }

  /** Returns the keys in a range that are put and not deleted again, with their sub-revisions. */
  Iterator<Map.Entry<ByteString, Integer>> putsIn(KeyRange range, boolean descending) {
    NavigableMap<ByteString, Integer> subs =
        Maps.transformValues(range.partOf(index.puts), this::subOf);
    return Iterators.filter(
        (descending ? subs.descendingMap() : subs).entrySet().iterator(),
        put -> put.getValue() != DELETED);
  }

  private int subOf(NavigableMap<Integer, Integer> versions) {
    Map.Entry<Integer, Integer> last = versions.lowerEntry(count);
    return last == null ? DELETED : last.getValue();
  }
}
