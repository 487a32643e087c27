package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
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

  private static final int DELETION = -1;

  /** A put with its sub-revision, or a deletion. */
  private record Write(KeyRange range, int sub) {}

  /** Keys that the same write was the first to change. */
  record Segment(KeyRange range, int position) {}

  private static final class Index {
    final KeyRangeSet changed = new KeyRangeSet();
    final NavigableMap<ByteString, Segment> segments = new TreeMap<>(KeyComparator::compare);

    final List<Write> writes = new ArrayList<>();

    /** The keys that the first {@link #replayed} writes have put and not deleted again. */
    final NavigableMap<ByteString, Integer> puts = new TreeMap<>(KeyComparator::compare);

    int replayed;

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
    if (!puts().containsKey(key)) {
      index.counts.add(count, key, store -> 1);
    }
    return then(KeyRange.single(key), sub);
  }

  /** Like {@link #thenPut}, for a deletion. */
  public EarlierWrites thenDelete(KeyRange range) {
    range.partOf(puts()).keySet().forEach(key -> index.counts.add(count, key, store -> -1));
    return then(range, DELETION);
  }

  private EarlierWrites then(KeyRange range, int sub) {
    index.writes.add(new Write(range, sub));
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

  /**
   * Returns the keys in a range that are put and not deleted again, with their sub-revisions. Valid
   * until another instance of the transaction is used.
   */
  Iterator<Map.Entry<ByteString, Integer>> putsIn(KeyRange range, boolean descending) {
    NavigableMap<ByteString, Integer> subs = range.partOf(puts());
    return (descending ? subs.descendingMap() : subs).entrySet().iterator();
  }

  /** Reads come in the order of their transaction, so each write is replayed about once. */
  private NavigableMap<ByteString, Integer> puts() {
    if (index.replayed > count) {
      index.puts.clear();
      index.replayed = 0;
    }
    for (; index.replayed < count; index.replayed++) {
      Write write = index.writes.get(index.replayed);
      if (write.sub == DELETION) {
        write.range.partOf(index.puts).clear();
      } else {
        index.puts.put(write.range.key(), write.sub);
      }
    }
    return index.puts;
  }
}
