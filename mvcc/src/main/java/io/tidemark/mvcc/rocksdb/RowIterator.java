package io.tidemark.mvcc.rocksdb;

import io.tidemark.mvcc.model.StorageException;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * A RocksDB iterator over one column family that also owns its read options and upper bound. Not
 * thread-safe.
 */
public final class RowIterator implements AutoCloseable {
  private final RocksIterator iterator;
  private final ReadOptions options;
  private final @Nullable Slice upperBound;

  RowIterator(RocksIterator iterator, ReadOptions options, @Nullable Slice upperBound) {
    this.iterator = iterator;
    this.options = options;
    this.upperBound = upperBound;
  }

  /**
   * Returns whether the iterator is positioned on a row.
   *
   * @throws StorageException on a RocksDB error, so that an error is never mistaken for the end
   */
  public boolean isValid() {
    if (iterator.isValid()) {
      return true;
    }
    try {
      iterator.status();
    } catch (RocksDBException e) {
      throw new StorageException("storage engine: scan failed: " + e.getMessage(), e);
    }
    return false;
  }

  public byte[] key() {
    return iterator.key();
  }

  /** Copies the key into {@code into}, which must have the key's length. */
  public void key(byte[] into) {
    iterator.key(into);
  }

  public byte[] value() {
    return iterator.value();
  }

  /** Copies as much of the value as fits into {@code start} and returns the value's full length. */
  public int value(byte[] start) {
    return iterator.value(start);
  }

  public void next() {
    iterator.next();
  }

  public void seek(byte[] key) {
    iterator.seek(key);
  }

  public void prev() {
    iterator.prev();
  }

  /** Moves to the last row at or before {@code key}. */
  public void seekForPrev(byte[] key) {
    iterator.seekForPrev(key);
  }

  @Override
  public void close() {
    iterator.close();
    options.close();
    if (upperBound != null) {
      upperBound.close();
    }
  }
}
