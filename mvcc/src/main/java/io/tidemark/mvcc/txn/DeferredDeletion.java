package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.schema.BigEndian;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Consecutive keys that the store's current revision deletes, but whose rows have not been
 * rewritten yet. An entry writes this one row instead of three or four per key, and {@link
 * DeferredDeletionRunner} expands it.
 *
 * @param from the start key; the deleted keys are the first {@code count} at or after it that are
 *     older than the current revision
 * @param lease if not 0, only keys attached to this lease are deleted
 * @param sub the sub-revision of the first deletion
 * @param count the number of keys
 */
public record DeferredDeletion(ByteString from, long lease, int sub, int count) {
  static final ByteString ROW_PREFIX = ByteString.copyFrom("deletion/", StandardCharsets.US_ASCII);
  private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;

  static DeferredDeletion decode(byte[] key, byte[] row) {
    int count = BigEndian.getInt(row, Long.BYTES);
    return new DeferredDeletion(
        ByteString.copyFrom(row, HEADER_BYTES, row.length - HEADER_BYTES),
        BigEndian.getLong(row, 0),
        BigEndian.getInt(key, ROW_PREFIX.size()) - count,
        count);
  }

  /**
   * Returns this record's RocksDB key. It is built from {@code sub + count}, which stays constant
   * as keys are deleted, so each progress update overwrites the same row.
   */
  byte[] rowKey() {
    ByteBuffer key = ByteBuffer.allocate(ROW_PREFIX.size() + Integer.BYTES);
    ROW_PREFIX.copyTo(key);
    return key.putInt(sub + count).array();
  }

  byte[] encode() {
    ByteBuffer row = ByteBuffer.allocate(HEADER_BYTES + from.size()).putLong(lease).putInt(count);
    from.copyTo(row);
    return row.array();
  }
}
