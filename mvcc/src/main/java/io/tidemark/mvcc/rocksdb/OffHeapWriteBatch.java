package io.tidemark.mvcc.rocksdb;

import com.google.protobuf.CodedInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.IntFunction;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * The rows of an entry that are too many for the heap, collected in native memory and written at
 * once. One thread.
 */
public final class OffHeapWriteBatch implements AutoCloseable {
  private final IntFunction<ColumnFamilyHandle> families;
  private final WriteBatch batch = new WriteBatch();

  /**
   * @param families by their ids
   */
  OffHeapWriteBatch(IntFunction<ColumnFamilyHandle> families) {
    this.families = families;
  }

  /** Adds records behind those that are there. */
  void add(CodedInputStream records) throws RocksDBException {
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
          default -> throw new IllegalArgumentException("no such record: " + tag);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static byte[] readLengthPrefixed(CodedInputStream records) throws IOException {
    return records.readRawBytes(records.readRawVarint32());
  }

  WriteBatch batch() {
    return batch;
  }

  @Override
  public void close() {
    batch.close();
  }
}
