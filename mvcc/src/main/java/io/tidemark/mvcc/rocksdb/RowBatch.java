package io.tidemark.mvcc.rocksdb;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Rows that {@link RocksDbBackend#write} writes atomically: RocksDB's {@link WriteBatch}, addressed
 * by {@link ColumnFamily}. The rows are in native memory until it is closed. Not thread-safe.
 */
public final class RowBatch implements AutoCloseable {
  /** The largest row that passes through the direct buffer: the default limit on a request. */
  public static final int MAX_DIRECT_ROW_BYTES = 1536 << 10;

  private static final int MIN_DIRECT_ROW_BYTES = 1 << 10;
  private static final int MAX_RETAINED_BYTES = 2 << 20;
  private static final ByteBuffer NO_BUFFER = ByteBuffer.allocate(0);
  private static final byte[] NO_BYTES = {};

  private final RocksDbBackend backend;
  private final int reservedBytes;
  private WriteBatch batch;

  /** JNI reads a direct buffer in place, but copies an array, and takes no part of one. */
  private ByteBuffer row = NO_BUFFER;

  RowBatch(RocksDbBackend backend, int reservedBytes) {
    this.backend = backend;
    this.reservedBytes = reservedBytes;
    this.batch = new WriteBatch(reservedBytes);
  }

  public void put(ColumnFamily family, byte[] key, byte[] value) {
    try {
      batch.put(backend.handle(family), key, value);
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  public void put(ColumnFamily family, byte[] key, ByteString value) {
    put(family, key, NO_BYTES, value);
  }

  /** Adds a put whose value has two parts, without copying a large one on the heap. */
  public void put(ColumnFamily family, byte[] key, byte[] start, ByteString rest) {
    int valueBytes = start.length + rest.size();
    int bytes = key.length + valueBytes;
    if (bytes < MIN_DIRECT_ROW_BYTES || bytes > MAX_DIRECT_ROW_BYTES || !ensureCapacity(bytes)) {
      byte[] value = Arrays.copyOf(start, valueBytes);
      rest.copyTo(value, start.length);
      put(family, key, value);
      return;
    }
    rest.copyTo(row.clear().put(key).put(start));
    try {
      batch.put(
          backend.handle(family), row.slice(0, key.length), row.slice(key.length, valueBytes));
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  /**
   * Returns false if the network buffers have taken all direct memory, which must not fail apply.
   */
  private boolean ensureCapacity(int bytes) {
    try {
      if (row.capacity() < bytes) {
        row = ByteBuffer.allocateDirect(Math.min(2 * bytes, MAX_DIRECT_ROW_BYTES));
      }
      return true;
    } catch (OutOfMemoryError e) {
      return false;
    }
  }

  public void delete(ColumnFamily family, byte[] key) {
    try {
      batch.delete(backend.handle(family), key);
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  /**
   * Adds a RocksDB SingleDelete. Valid only for a row that is written once and deleted once, and
   * never with a plain delete.
   */
  public void singleDelete(ColumnFamily family, byte[] key) {
    try {
      batch.singleDelete(backend.handle(family), key);
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  /** Adds a range deletion of {@code [from, end)}. */
  public void deleteRange(ColumnFamily family, byte[] from, byte[] end) {
    try {
      batch.deleteRange(backend.handle(family), from, end);
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  public boolean isEmpty() {
    return batch.count() == 0;
  }

  public long sizeBytes() {
    return batch.getDataSize();
  }

  /** Empties the batch, and frees its memory if it was large. */
  public void clear() {
    if (sizeBytes() > MAX_RETAINED_BYTES) {
      batch.close();
      batch = new WriteBatch(reservedBytes);
    } else {
      batch.clear();
    }
  }

  WriteBatch writeBatch() {
    return batch;
  }

  private static StorageException failure(RocksDBException e) {
    return RocksDbBackend.storageException("building a write batch", e);
  }

  @Override
  public void close() {
    batch.close();
  }
}
