package io.tidemark.mvcc.rocksdb;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import java.nio.charset.StandardCharsets;

/**
 * Sums the weights of the stored versions of long keys, in a metadata row. {@link FileBoundaries}
 * does not see long keys between short ones, but a deletion or a compaction, which no quota
 * rejects, can make them the boundaries of files. Thread-safe.
 */
public final class LongKeyCounter {
  private static final byte[] ROW_KEY = "long_keys".getBytes(StandardCharsets.US_ASCII);

  /** A file has two boundaries, and a key can be in up to six kinds of rows. */
  private static final int KEY_COPIES = 12;

  private final RocksDbBackend backend;
  private final long fileBytes;

  /** Written together with the row, under the lock of this object. */
  private volatile long totalWeight;

  LongKeyCounter(RocksDbBackend backend, long fileBytes) {
    this.backend = backend;
    this.fileBytes = fileBytes;
  }

  /**
   * Returns the weight of one version. Both the probability that a key bounds a file and the memory
   * that it then takes are proportional to its length, which is greatest in {@code history}.
   */
  public static long weight(ByteString key) {
    long length = key.size() > MvccLimits.MAX_SHORT_KEY_BYTES ? KeyCodec.escapedSize(key) : 0;
    return length * length;
  }

  /** Reads the stored total. Must be called before the first write. */
  public synchronized void load() {
    byte[] row = backend.get(ColumnFamily.META, ROW_KEY);
    totalWeight = row == null ? 0 : Longs.fromByteArray(row);
  }

  /** Returns the expected bytes of the long keys among the file boundaries. Does not block. */
  public long expectedBytes() {
    return totalWeight / (fileBytes / KEY_COPIES + 1);
  }

  /** Adds the changed total to {@code batch}, and writes it. */
  public void write(RowBatch batch, long addedWeight) {
    if (addedWeight == 0) {
      backend.write(batch);
      return;
    }
    synchronized (this) {
      long next = totalWeight + addedWeight;
      batch.put(ColumnFamily.META, ROW_KEY, Longs.toByteArray(next));
      backend.write(batch);
      totalWeight = next;
    }
  }
}
