package io.tidemark.mvcc.read;

import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.VersionedValue;

/** Iterates over the latest version of each key. */
final class LatestCursor extends KeyValueCursor {
  private final RowIterator rows;
  private final ValueScanner values;
  private final boolean descending;
  private boolean started;

  LatestCursor(StoreReader reader, KeyRange range, boolean descending) {
    byte[] end = range.isUnbounded() ? null : range.rangeEnd().toByteArray();
    this.rows = reader.newScan(ColumnFamily.KEYS, range.key().toByteArray(), end, descending, 0);
    this.values = new ValueScanner(reader, descending);
    this.descending = descending;
  }

  @Override
  public boolean next() {
    if (started && descending) {
      rows.prev();
    } else if (started) {
      rows.next();
    }
    started = rows.isValid();
    if (started) {
      set(rows.key(), VersionedValue.decodeLatestRow(rows.smallValue()), values);
    }
    return started;
  }

  @Override
  public void close() {
    values.close();
    rows.close();
  }
}
