package io.tidemark.mvcc.read;

import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Loads separated values for a scan, without filling the block cache. Consecutive revisions are
 * read sequentially; any other order costs a seek per value. Not thread-safe.
 */
public final class ValueScanner implements AutoCloseable {
  private final StoreReader reader;
  private @Nullable RowIterator iterator;

  public ValueScanner(StoreReader reader) {
    this.reader = reader;
  }

  /** Like {@link StoreReader#withValue}. */
  public VersionedValue withValue(VersionedValue stored) {
    if (stored.isValueLoaded()) {
      return stored;
    }
    byte[] key = stored.revisionKey();
    RowIterator rows = iterator;
    if (rows == null) {
      rows = reader.newIterator(ColumnFamily.VALUES, key, null, false);
      iterator = rows;
    } else if (rows.isValid() && Arrays.compareUnsigned(rows.key(), key) < 0) {
      rows.next();
    }
    if (!isAt(rows, key)) {
      rows.seek(key);
      if (!isAt(rows, key)) {
        return stored.withValueRow(null);
      }
    }
    return stored.withValueRow(rows.value());
  }

  private static boolean isAt(RowIterator rows, byte[] key) {
    return rows.isValid() && Arrays.equals(rows.key(), key);
  }

  /** Releases the memtables and files that the scan pins. The scanner can be used again. */
  @Override
  public void close() {
    if (iterator != null) {
      iterator.close();
      iterator = null;
    }
  }
}
