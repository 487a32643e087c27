package io.tidemark.mvcc.history;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;

/**
 * Scans the sizes of the versions and tombstones of a range that are not compacted, by key and then
 * newest first. It reads no large value, and does not fill the block cache.
 */
public final class UsageScanner {
  /** Receives versions until it returns false. */
  @FunctionalInterface
  public interface Visitor {
    /**
     * Visits one version or tombstone.
     *
     * @param bytes its share of the store's logical size
     * @param isCurrent whether it is the key's current value
     */
    boolean visit(ByteString key, long revision, int bytes, boolean isCurrent);
  }

  private final long compactRevision;
  private final Visitor visitor;
  private ByteString lastKey;
  private long lastRevision;

  private UsageScanner(long compactRevision, ByteString key, long before, Visitor visitor) {
    this.compactRevision = compactRevision;
    this.lastKey = key;
    this.lastRevision = before;
    this.visitor = visitor;
  }

  /**
   * Scans a range that is not a single key, and returns whether it reached the end.
   *
   * @param before only the versions below this positive revision are visited of the range's first
   *     key
   */
  public static boolean scan(StoreReader reader, KeyRange range, long before, Visitor visitor) {
    return scan(reader, range, before, visitor, false);
  }

  /**
   * Like {@link #scan}, but leaves out the keys that have only their current version, in a time
   * that does not depend on their number.
   */
  public static boolean scanChangedKeys(StoreReader reader, KeyRange range, Visitor visitor) {
    return scan(reader, range, Long.MAX_VALUE, visitor, true);
  }

  private static boolean scan(
      StoreReader reader, KeyRange range, long before, Visitor visitor, boolean onlyChanged) {
    byte[] end = range.isUnbounded() ? null : range.rangeEnd().toByteArray();
    byte[] historyStart = KeyCodec.historyKey(range.key(), before - 1);
    byte[] historyEnd = end == null ? null : KeyCodec.historyPrefix(range.rangeEnd());
    try (RowIterator keys =
            reader.newIterator(ColumnFamily.KEYS, range.key().toByteArray(), end, false);
        RowIterator history =
            reader.newIterator(ColumnFamily.HISTORY, historyStart, historyEnd, false)) {
      UsageScanner scanner =
          new UsageScanner(reader.state().compactRevision(), range.key(), before, visitor);
      return onlyChanged ? scanner.followHistory(keys, history) : scanner.merge(keys, history);
    }
  }

  private boolean followHistory(RowIterator keys, RowIterator history) {
    for (; history.isValid(); history.next()) {
      byte[] row = history.value();
      if (VersionedValue.supersededAt(row) <= compactRevision) {
        continue;
      }
      byte[] key = KeyCodec.historyUserKey(history.key());
      if (keys.isValid() && Arrays.compareUnsigned(keys.key(), key) < 0) {
        keys.seek(key);
      }
      if ((keys.isAt(key) && !visitCurrent(keys))
          || !visitSuperseded(UnsafeByteOperations.unsafeWrap(key), row)) {
        return false;
      }
    }
    return true;
  }

  private boolean merge(RowIterator keys, RowIterator history) {
    for (; history.isValid(); history.next()) {
      byte[] key = KeyCodec.historyUserKey(history.key());
      for (; keys.isValid() && Arrays.compareUnsigned(keys.key(), key) <= 0; keys.next()) {
        if (!visitCurrent(keys)) {
          return false;
        }
      }
      if (!visitSuperseded(UnsafeByteOperations.unsafeWrap(key), history.value())) {
        return false;
      }
    }
    while (keys.isValid() && visitCurrent(keys)) {
      keys.next();
    }
    return !keys.isValid();
  }

  private boolean visitCurrent(RowIterator keys) {
    VersionedValue version = VersionedValue.decodeLatestRow(keys.value());
    return emit(
        UnsafeByteOperations.unsafeWrap(keys.key()),
        version.modRevision(),
        version.valueBytes(),
        true);
  }

  /** Unless a newer version starts at the superseding revision, the key was deleted there. */
  private boolean visitSuperseded(ByteString key, byte[] row) {
    long superseded = VersionedValue.supersededAt(row);
    VersionedValue version = VersionedValue.decodeHistoryRow(row);
    return superseded <= compactRevision
        || (emit(key, superseded, 0, false)
            && emit(key, version.modRevision(), version.valueBytes(), false));
  }

  /** Skips a version that is not older than the one visited last. */
  private boolean emit(ByteString key, long revision, int valueBytes, boolean isCurrent) {
    if (revision >= lastRevision && key.equals(lastKey)) {
      return true;
    }
    lastKey = key;
    lastRevision = revision;
    return visitor.visit(key, revision, RevisionRow.accountedBytes(key, valueBytes), isCurrent);
  }
}
