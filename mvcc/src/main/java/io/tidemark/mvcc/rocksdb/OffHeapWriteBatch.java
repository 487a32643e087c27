package io.tidemark.mvcc.rocksdb;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.IntFunction;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * A reusable write batch in native memory, for an entry with large values or many rows. A {@link
 * SerializedWriteBatch} is copied four times before the memtable. Not thread-safe.
 */
public final class OffHeapWriteBatch {
  /** Growing would copy the batch, whereas pages that are never written take no memory. */
  private static final int RESERVED_BYTES = 64 << 20;

  private static final int MAX_RETAINED_BYTES = 2 << 20;

  /** The limit of {@link #put} for a key and its value: the default limit on a request. */
  public static final int MAX_ROW_BYTES = 1536 << 10;

  private final IntFunction<ColumnFamilyHandle> families;
  private WriteBatch batch = new WriteBatch(RESERVED_BYTES);

  /** JNI reads a direct buffer in place, but copies an array, and takes no part of one. */
  private ByteBuffer row = ByteBuffer.allocateDirect(0);

  /**
   * Creates an empty batch.
   *
   * @param families looks up a column family by its ID
   */
  OffHeapWriteBatch(IntFunction<ColumnFamilyHandle> families) {
    this.families = families;
  }

  /** Appends a put of at most {@link #MAX_ROW_BYTES}. */
  public void put(int columnFamilyId, byte[] key, ByteString value) {
    int bytes = key.length + value.size();
    try {
      if (!ensureCapacity(bytes)) {
        batch.put(families.apply(columnFamilyId), key, value.toByteArray());
        return;
      }
      value.copyTo(row.clear().put(key));
      batch.put(
          families.apply(columnFamilyId),
          row.slice(0, key.length),
          row.slice(key.length, value.size()));
    } catch (RocksDBException e) {
      throw RocksDbBackend.storageException("building a write batch", e);
    }
  }

  /**
   * Returns false if the network buffers have taken all direct memory, which must not fail apply.
   */
  private boolean ensureCapacity(int bytes) {
    try {
      if (row.capacity() < bytes) {
        row = ByteBuffer.allocateDirect(Math.min(2 * bytes, MAX_ROW_BYTES));
      }
      return true;
    } catch (OutOfMemoryError e) {
      return false;
    }
  }

  /** Appends the records of {@code serialized}. */
  public void add(SerializedWriteBatch serialized) {
    CodedInputStream records = serialized.records();
    try {
      while (!records.isAtEnd()) {
        byte tag = records.readRawByte();
        ColumnFamilyHandle family = families.apply(records.readRawVarint32());
        byte[] key = readLengthPrefixed(records);
        switch (tag) {
          case SerializedWriteBatch.PUT -> batch.put(family, key, readLengthPrefixed(records));
          case SerializedWriteBatch.DELETE -> batch.delete(family, key);
          case SerializedWriteBatch.SINGLE_DELETE -> batch.singleDelete(family, key);
          case SerializedWriteBatch.DELETE_RANGE ->
              batch.deleteRange(family, key, readLengthPrefixed(records));
          default -> throw new IllegalArgumentException("unknown write batch record type: " + tag);
        }
      }
    } catch (IOException | RocksDBException e) {
      throw RocksDbBackend.storageException("building a write batch", e);
    }
  }

  private static byte[] readLengthPrefixed(CodedInputStream records) throws IOException {
    return records.readRawBytes(records.readRawVarint32());
  }

  WriteBatch batch() {
    return batch;
  }

  /** Empties the batch, and frees its memory if it was large. */
  void clear() {
    if (batch.getDataSize() > MAX_RETAINED_BYTES) {
      batch.close();
      batch = new WriteBatch(RESERVED_BYTES);
    } else {
      batch.clear();
    }
  }

  void close() {
    batch.close();
  }
}
