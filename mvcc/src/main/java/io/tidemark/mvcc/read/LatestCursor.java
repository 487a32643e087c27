package io.tidemark.mvcc.read;

import io.tidemark.mvcc.rocksdb.RowIterator;

/** The newest version of every key: a plain scan of {@code cur}. */
final class LatestCursor extends KeyValueCursor {
  private final RowIterator scan;
  private boolean started;

  LatestCursor(RowIterator scan) {
    this.scan = scan;
  }

  @Override
  public boolean next() {
    if (started) {
      scan.next();
    }
    started = true;
    if (!scan.valid()) {
      return false;
    }
    showCur(scan.key(), scan.value());
    return true;
  }

  @Override
  public void close() {
    scan.close();
  }
}
