package io.tidemark.mvcc.read;

import io.tidemark.mvcc.rocksdb.RowIterator;

/** Iterates over the latest version of each key by scanning {@code latest}. */
final class LatestCursor extends KeyValueCursor {
  private final RowIterator iterator;
  private boolean started;

  LatestCursor(RowIterator iterator) {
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
    setFromLatestRow(iterator.key(), iterator.value());
    return true;
  }

  @Override
  public void close() {
    iterator.close();
  }
}
