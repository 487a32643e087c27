package io.tidemark.mvcc.read;

import io.tidemark.mvcc.rocksdb.RowIterator;

/** The newest version of every key: a plain scan of {@code cur}. */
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
    setFromCurRow(iterator.key(), iterator.value());
    return true;
  }

  @Override
  public void close() {
    iterator.close();
  }
}
