package io.tidemark.mvcc.read;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.EarlierWrite;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/** Reads the state in the middle of a revision, as an operation of its transaction saw it. */
public final class PartialRevisionReader implements RevisionReader {
  private final StoreReader store;
  private final long revisionBefore;
  private final KeyRangeSet changed = new KeyRangeSet();

  /** The sub-revision of each key that is put, and not deleted again. */
  private final NavigableMap<ByteString, Integer> puts = new TreeMap<>(KeyComparator::compare);

  private PartialRevisionReader(StoreReader store, long revisionBefore) {
    this.store = store;
    this.revisionBefore = revisionBefore;
  }

  /**
   * Returns a reader of {@code range} at a revision, after the first writes of the next one.
   *
   * @param revision from {@link StoreReader#resolve}
   */
  public static RevisionReader of(
      StoreReader store, long revision, List<EarlierWrite> writes, KeyRange range) {
    PartialRevisionReader reader = null;
    for (EarlierWrite write : writes) {
      if (!range.isEmpty() && range.intersects(write.range())) {
        reader = reader == null ? new PartialRevisionReader(store, revision) : reader;
        reader.add(write);
      }
    }
    return reader == null ? store.at(revision) : reader;
  }

  private void add(EarlierWrite write) {
    changed.add(write.range());
    if (write.sub() == EarlierWrite.DELETION) {
      write.range().partOf(puts).clear();
    } else {
      puts.put(write.range().key(), write.sub());
    }
  }

  @Override
  public long count(KeyRange range) {
    long count = range.partOf(puts).size();
    for (KeyRange unchanged : changed.complementIn(range)) {
      count += store.count(unchanged, revisionBefore);
    }
    return count;
  }

  @Override
  public KeyValueCursor cursor(KeyRange range, boolean descending) {
    List<KeyRange> parts = new ArrayList<>(changed.complementIn(range));
    range.partOf(puts).keySet().forEach(key -> parts.add(KeyRange.single(key)));
    Comparator<KeyRange> ascending = Comparator.comparing(KeyRange::key, KeyComparator::compare);
    parts.sort(descending ? ascending.reversed() : ascending);
    return new ConcatenatedCursor(
        parts,
        part ->
            part.isSingle()
                ? ListCursor.of(part.key(), readPut(part.key()), this)
                : store.at(revisionBefore).cursor(part, descending));
  }

  private VersionedValue readPut(ByteString key) {
    return store.event(revisionBefore + 1, Objects.requireNonNull(puts.get(key))).version();
  }

  @Override
  public VersionedValue withValue(byte[] key, VersionedValue version) {
    return store.withValue(key, version);
  }
}
