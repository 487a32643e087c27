package io.tidemark.mvcc.read;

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
    long count = store.count(range, revisionBefore) + Iterators.size(writes.putsIn(range, false));
    for (EarlierWrites.Segment segment : writes.segmentsIn(range)) {
      count -= countStored(segment, range);
    }
    return count;
  }

  private long countStored(EarlierWrites.Segment segment, KeyRange within) {
    KeyRange part = within.intersection(segment.range);
    if (!part.equals(segment.range)) {
      return store.count(part, revisionBefore);
    }
    if (segment.storedKeys < 0) {
      segment.storedKeys = store.count(part, revisionBefore);
    }
    return segment.storedKeys;
  }

  @Override
  public KeyValueCursor cursor(KeyRange range, boolean descending) {
    return new Cursor(range, descending);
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
          seekPast(changed.range);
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
