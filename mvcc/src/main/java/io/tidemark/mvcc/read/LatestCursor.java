package io.tidemark.mvcc.read;

import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.VersionedValue;

/** Iterates over the latest version of each key by scanning {@code latest}. */
final class LatestCursor extends KeyValueCursor {
  private final StoreReader reader;
  private final RowIterator iterator;
  private boolean started;

  LatestCursor(StoreReader reader, RowIterator iterator) {
    this.reader = reader;
    this.iterator = iterator;
  }

  @Override
  public boolean next() {
    if (started) {
      iterator.next();
    }
    started = true;
    if (!iterator.isValid()) {
      return false;
    }
    set(iterator.key(), VersionedValue.decodeLatestRow(iterator.value()), reader);
    reader.meter().add(1, (long) key.length + version.valueBytes());
    return true;
  }

  @Override
  public void close() {
    iterator.close();
  }
}
