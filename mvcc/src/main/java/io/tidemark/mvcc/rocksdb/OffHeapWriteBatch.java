package io.tidemark.mvcc.rocksdb;

import com.google.protobuf.CodedInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.IntFunction;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * A write batch in native memory, for an entry whose rows are too large for the heap. Not
 * thread-safe.
 */
public final class OffHeapWriteBatch implements AutoCloseable {
  /** Growing would copy the batch, whereas pages that are never written take no memory. */
  private static final int RESERVED_BYTES = 64 << 20;

  private final IntFunction<ColumnFamilyHandle> families;
  private final WriteBatch batch = new WriteBatch(RESERVED_BYTES);

  /**
   * Creates an empty batch.
   *
   * @param families looks up a column family by its ID
   */
  OffHeapWriteBatch(IntFunction<ColumnFamilyHandle> families) {
    this.families = families;
  }

  /** Appends records in the format of {@link SerializedWriteBatch}. */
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
          default -> throw new IllegalArgumentException("unknown write batch record type: " + tag);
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
