package io.tidemark.mvcc.history;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyVersion;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Scans the versions of one key that are not compacted, newest first.
 *
 * <p>Each {@code history} row records the revision that superseded it. If no newer version starts
 * at that revision, the key was deleted there.
 */
public final class KeyVersionScanner {
  private final StoreReader reader;
  private final ByteString key;
  private final Predicate<KeyVersion> visitor;

  /**
   * The revision of the last visited version. If the next older version ended before this revision,
   * the key was deleted in between, and a tombstone is reported.
   */
  private long lastVisitedRevision;

  private KeyVersionScanner(
      StoreReader reader, ByteString key, long before, Predicate<KeyVersion> visitor) {
    this.reader = reader;
    this.key = key;
    this.lastVisitedRevision = before;
    this.visitor = visitor;
  }

  /**
   * Visits the versions and tombstones below {@code before} until the visitor returns false.
   * Compacted versions are skipped.
   */
  public static void visit(
      StoreReader reader, ByteString key, long before, Predicate<KeyVersion> visitor) {
    new KeyVersionScanner(reader, key, before, visitor).scan();
  }

  /**
   * Returns the revision that deleted a key which does not exist, or 0 if there is none after
   * {@code compactRevision}. The result does not depend on the progress of physical compaction.
   */
  public static long deletionRevision(StoreReader reader, ByteString key, long compactRevision) {
    byte[] from = KeyCodec.historyKey(key, reader.state().revision());
    byte[] end = KeyCodec.historyUpperBound(from);
    try (RowIterator iterator = reader.newIterator(ColumnFamily.HISTORY, from, end, true)) {
      long deletion = iterator.isValid() ? VersionedValue.supersededAt(iterator.value()) : 0;
      return deletion > compactRevision ? deletion : 0;
    }
  }

  private void scan() {
    byte[] row = reader.get(ColumnFamily.KEYS, key.toByteArray());
    VersionedValue newest = row == null ? null : VersionedValue.decodeLatestRow(row);
    if (newest != null
        && newest.modRevision() < lastVisitedRevision
        && !emit(newest.modRevision(), newest)) {
      return;
    }
    byte[] from = KeyCodec.historyKey(key, lastVisitedRevision - 1);
    byte[] end = KeyCodec.historyUpperBound(from);
    try (RowIterator iterator = reader.newIterator(ColumnFamily.HISTORY, from, end, true)) {
      while (iterator.isValid()
          && visitSuperseded(KeyCodec.historyRevision(iterator.key()), iterator.value())) {
        iterator.next();
      }
    }
  }

  private boolean visitSuperseded(long main, byte[] row) {
    long superseded = VersionedValue.supersededAt(row);
    if (superseded <= reader.state().compactRevision()) {
      return false;
    }
    if (superseded < lastVisitedRevision && !emit(superseded, null)) {
      return false;
    }
    // A version that was deleted in the revision that created it was never visible.
    return main == superseded || emit(main, VersionedValue.decodeHistoryRow(row));
  }

  private boolean emit(long revision, @Nullable VersionedValue version) {
    lastVisitedRevision = revision;
    return visitor.test(
        new KeyVersion(
            revision,
            version == null ? null : reader.withValue(key.toByteArray(), version).toKeyValue(key)));
  }
}
