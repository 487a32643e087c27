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
 * read costs the writes in its range, and not all of them. The first read builds that index,
 * because writes are added on an event loop, and most are never read. All writes of the transaction
 * must be added before that read. Used by one thread at a time.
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

    /** How many writes are in {@link #changed}, {@link #segments} and {@link #counts}. */
    int indexed;

    /** The keys that the first {@link #replayed} writes have put and not deleted again. */
    final NavigableMap<ByteString, Integer> puts = new TreeMap<>(KeyComparator::compare);

    int replayed;

    /** A segment removes its stored keys, a put adds its key, and a deletion removes that again. */
    final KeyCountChanges counts = new KeyCountChanges();

    void update() {
      for (; indexed < writes.size(); indexed++) {
        KeyRange range = writes.get(indexed).range;
        NavigableMap<ByteString, Integer> put = putsBefore(indexed);
        if (writes.get(indexed).sub == DELETION) {
          range.partOf(put).keySet().forEach(key -> counts.add(indexed, key, store -> -1));
        } else if (!put.containsKey(range.key())) {
          counts.add(indexed, range.key(), store -> 1);
        }
        for (KeyRange part : changed.complementIn(range)) {
          KeyRange keys = range.isSingle() ? range : part;
          segments.put(keys.key(), new Segment(keys, indexed));
          counts.add(indexed, keys.key(), store -> -store.count(keys));
        }
        changed.add(range);
      }
    }

    @Nullable Segment segmentOf(ByteString key) {
      Map.Entry<ByteString, Segment> floor = segments.floorEntry(key);
      return floor != null && floor.getValue().range.contains(key) ? floor.getValue() : null;
    }

    /** Reads come in the order of their transaction, so each write is replayed about twice. */
    NavigableMap<ByteString, Integer> putsBefore(int position) {
      if (replayed > position) {
        puts.clear();
        replayed = 0;
      }
      for (; replayed < position; replayed++) {
        Write write = writes.get(replayed);
        if (write.sub == DELETION) {
          write.range.partOf(puts).clear();
        } else {
          puts.put(write.range.key(), write.sub);
        }
      }
      return puts;
    }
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
    return then(KeyRange.single(key), sub);
  }

  /** Like {@link #thenPut}, for a deletion. */
  public EarlierWrites thenDelete(KeyRange range) {
    return then(range, DELETION);
  }

  private EarlierWrites then(KeyRange range, int sub) {
    index.writes.add(new Write(range, sub));
    return new EarlierWrites(index, count + 1);
  }

  /** Returns the segment of a key, or null if these writes have not changed it. */
  @Nullable Segment segmentOf(ByteString key) {
    Segment segment = updatedIndex().segmentOf(key);
    return segment != null && segment.position < count ? segment : null;
  }

  /**
   * Returns by how much the rest of the transaction changes the number of keys below a bound.
   *
   * @param bound null for none
   * @param before reads the state before the transaction
   */
  long laterCountChangeBelow(@Nullable ByteString bound, RevisionReader before) {
    long change = updatedIndex().counts.sumBelow(count, bound, before);
    Segment cut = bound == null ? null : index.segmentOf(bound);
    return bound == null || cut == null || cut.position < count || cut.range.key().equals(bound)
        ? change
        : change + before.count(new KeyRange(bound, cut.range.rangeEnd()));
  }

  /**
   * Returns the keys in a range that are put and not deleted again, with their sub-revisions. Valid
   * until another instance of the transaction is used.
   */
  Iterator<Map.Entry<ByteString, Integer>> putsIn(KeyRange range, boolean descending) {
    NavigableMap<ByteString, Integer> subs = range.partOf(updatedIndex().putsBefore(count));
    return (descending ? subs.descendingMap() : subs).entrySet().iterator();
  }

  private Index updatedIndex() {
    index.update();
    return index;
  }
}
