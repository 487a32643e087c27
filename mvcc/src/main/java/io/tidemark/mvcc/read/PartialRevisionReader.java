package io.tidemark.mvcc.read;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the state in the middle of a revision, as an operation of its transaction saw it. */
public final class PartialRevisionReader implements RevisionReader {
  private static final int FIRST_PART_PUTS = 2;

  private final StoreReader store;
  private final long revisionBefore;
  private final EarlierWrites writes;

  private PartialRevisionReader(StoreReader store, long revisionBefore, EarlierWrites writes) {
    this.store = store;
    this.revisionBefore = revisionBefore;
    this.writes = writes;
  }

  /**
   * Returns a reader of a revision, after the first writes of the next one.
   *
   * @param revision from {@link StoreReader#resolve}
   */
  public static RevisionReader of(StoreReader store, long revision, EarlierWrites writes) {
    return writes.isEmpty()
        ? store.at(revision)
        : new PartialRevisionReader(store, revision, writes);
  }

  @Override
  public long count(KeyRange range) {
    if (range.isEmpty()) {
      return 0;
    }
    // A count of the revision before would pass every key that the transaction creates or deletes.
    RevisionReader before = store.at(revisionBefore);
    return store.count(range, revisionBefore + 1)
        - writes.laterCountChangeBelow(range.isUnbounded() ? null : range.exclusiveEnd(), before)
        + writes.laterCountChangeBelow(range.key(), before);
  }

  @Override
  public KeyValueCursor cursor(KeyRange range, boolean descending) {
    return new ConcatenatedCursor(
        new Parts(range, descending), part -> new Cursor(part, descending));
  }

  /**
   * Divides a range at ever more distant puts. The revision before lacks the keys that they create,
   * so a search for its next key could otherwise pass all of them, however small the page.
   */
  private final class Parts extends AbstractIterator<KeyRange> {
    private final boolean descending;
    private @Nullable KeyRange rest;
    private int puts = FIRST_PART_PUTS;

    Parts(KeyRange range, boolean descending) {
      this.rest = range;
      this.descending = descending;
    }

    @Override
    protected @Nullable KeyRange computeNext() {
      KeyRange range = rest;
      if (range == null || range.isEmpty()) {
        return endOfData();
      }
      Map.Entry<ByteString, Integer> last =
          Iterators.get(writes.putsIn(range, descending), puts, null);
      puts *= 2;
      if (last == null) {
        rest = null;
        return range;
      }
      ByteString key = last.getKey();
      rest = range.after(key, descending);
      return descending
          ? new KeyRange(key, range.rangeEnd())
          : new KeyRange(range.key(), KeyRange.single(key).exclusiveEnd());
    }
  }

  /** Merges the puts with the keys of the revision before that no write has changed. */
  private final class Cursor extends KeyValueCursor {
    private final KeyRange range;
    private final boolean descending;
    private final PeekingIterator<Map.Entry<ByteString, Integer>> puts;
    private KeyValueCursor stored;

    /** The key that {@link #stored} is on, or null if it must advance or has ended. */
    private @Nullable ByteString storedKey;

    private boolean storedEnded;

    Cursor(KeyRange range, boolean descending) {
      this.range = range;
      this.descending = descending;
      this.puts = Iterators.peekingIterator(writes.putsIn(range, descending));
      this.stored = store.at(revisionBefore).cursor(range, descending);
    }

    @Override
    public boolean next() {
      for (EarlierWrites.Segment passed = null; ; ) {
        if (storedKey == null && !storedEnded) {
          storedEnded = !stored.next();
          storedKey = storedEnded ? null : UnsafeByteOperations.unsafeWrap(stored.key);
        }
        Map.Entry<ByteString, Integer> put = puts.hasNext() ? puts.peek() : null;
        if (put != null && (storedKey == null || !precedes(storedKey, put.getKey()))) {
          puts.next();
          VersionedValue written = store.event(revisionBefore + 1, put.getValue()).version();
          set(put.getKey().toByteArray(), written, null);
          return true;
        }
        if (storedKey == null) {
          return false;
        }
        EarlierWrites.Segment changed = writes.segmentOf(storedKey);
        storedKey = null;
        if (changed == null) {
          copyFrom(stored);
          return true;
        }
        if (changed == passed) {
          seekPast(changed.range());
        }
        passed = changed;
      }
    }

    private boolean precedes(ByteString one, ByteString other) {
      return descending
          ? KeyComparator.compare(one, other) > 0
          : KeyComparator.compare(one, other) < 0;
    }

    private void seekPast(KeyRange deleted) {
      KeyRange rest =
          descending
              ? range.after(deleted.key(), true)
              : new KeyRange(deleted.rangeEnd(), range.rangeEnd());
      storedEnded = rest.isEmpty() || (!descending && deleted.isUnbounded());
      if (!storedEnded) {
        stored.close();
        stored = store.at(revisionBefore).cursor(rest, descending);
      }
    }

    @Override
    public void close() {
      stored.close();
    }
  }

  @Override
  public VersionedValue withValue(byte[] key, VersionedValue version) {
    return store.withValue(key, version);
  }
}
