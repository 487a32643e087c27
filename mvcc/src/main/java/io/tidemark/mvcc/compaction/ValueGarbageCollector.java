package io.tidemark.mvcc.compaction;

import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.rocksdb.SerializedWriteBatch;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.rocksdb.CompactRangeOptions;

/**
 * Deletes the rows of {@code values} whose versions have been compacted.
 *
 * <p>New values are appended in key order, so RocksDB moves their SST files down the levels without
 * rewriting them. A tombstone would make a file overlap the older ones and end that. Physical
 * compaction therefore only lists the garbage, in metadata rows, and {@link #collect} deletes it in
 * bulk. Methods block on disk I/O.
 */
final class ValueGarbageCollector {
  private static final byte[] ROW_PREFIX = "garbage/".getBytes(StandardCharsets.US_ASCII);
  private static final int KEY_BYTES = KeyCodec.EVENT_KEY_BYTES;

  private ValueGarbageCollector() {}

  /**
   * Adds a row that lists garbage to a batch of physical compaction.
   *
   * @param valueKeys keys in {@code values}, none of which is listed yet; not empty
   * @param bytes the approximate size of their values
   */
  static void list(
      RocksDbBackend backend, SerializedWriteBatch batch, List<byte[]> valueKeys, long bytes) {
    byte[] key = Arrays.copyOf(ROW_PREFIX, ROW_PREFIX.length + KEY_BYTES);
    System.arraycopy(valueKeys.get(0), 0, key, ROW_PREFIX.length, KEY_BYTES);
    batch.beginPut(
        backend.columnFamilyId(ColumnFamily.META), key, Long.BYTES + valueKeys.size() * KEY_BYTES);
    batch.append(bytes);
    valueKeys.forEach(batch::append);
  }

  /** Returns the approximate size of the listed values. */
  static long garbageBytes(RocksDbBackend backend) {
    long bytes = 0;
    byte[] header = new byte[Long.BYTES];
    try (RowIterator rows = openList(backend)) {
      for (; rows.isValid(); rows.next()) {
        rows.value(header);
        bytes += BigEndian.getLong(header, 0);
      }
    }
    return bytes;
  }

  /**
   * Deletes the listed values and rewrites their SST files. Views that are already open can still
   * read the values. They stay listed if the rewrite fails or is cancelled, so that it is repeated.
   *
   * @param logicalBytes the size of the store without its garbage
   * @param awaitSpace waits for the supplied bytes of free disk space, and returns false if it
   *     gives up
   * @return whether the files were rewritten
   */
  static boolean collect(
      RocksDbBackend backend,
      CompactRangeOptions options,
      LongSupplier logicalBytes,
      Predicate<LongSupplier> awaitSpace) {
    long oldest = Long.MAX_VALUE;
    long newest = 0;
    SerializedWriteBatch tombstones = new SerializedWriteBatch(0);
    SerializedWriteBatch unlisting = new SerializedWriteBatch(0);
    try (RowIterator rows = openList(backend)) {
      for (; rows.isValid(); rows.next()) {
        byte[] row = rows.value();
        tombstones.clear();
        for (int at = Long.BYTES; at < row.length; at += KEY_BYTES) {
          byte[] key = Arrays.copyOfRange(row, at, at + KEY_BYTES);
          oldest = Math.min(oldest, KeyCodec.mainRevision(key));
          newest = Math.max(newest, KeyCodec.mainRevision(key));
          tombstones.delete(backend.columnFamilyId(ColumnFamily.VALUES), key);
        }
        backend.write(tombstones.toBytes());
        unlisting.delete(backend.columnFamilyId(ColumnFamily.META), rows.key());
      }
    }
    long deleted = backend.latestSequence();
    backend.flush();
    // Files that are mostly garbage can be rewritten on an almost full disk, unless an older view
    // makes RocksDB copy the garbage too.
    LongPredicate awaitSpaceToRewrite =
        fileBytes ->
            awaitSpace.test(
                () ->
                    backend.hasSnapshotBefore(deleted)
                        ? fileBytes
                        : Math.min(fileBytes, logicalBytes.getAsLong()));
    boolean rewritten = rewrite(backend, oldest, newest + 1, options, awaitSpaceToRewrite);
    if (rewritten) {
      backend.write(unlisting.toBytes());
    }
    return rewritten;
  }

  /**
   * Rewrites the files of the revisions in {@code [from, end)}, in parts, because checkpoints keep
   * the old files on disk for a while.
   */
  private static boolean rewrite(
      RocksDbBackend backend,
      long from,
      long end,
      CompactRangeOptions options,
      LongPredicate awaitSpace) {
    byte[] fromKey = KeyCodec.eventKey(from, 0);
    byte[] endKey = KeyCodec.eventKey(end, 0);
    long bytes = backend.approximateFileBytes(ColumnFamily.VALUES, fromKey, endKey);
    if (bytes > RocksDbBackend.MAX_VALUES_COMPACTION_BYTES && end - from > 1) {
      long middle = from + (end - from) / 2;
      return rewrite(backend, from, middle, options, awaitSpace)
          && rewrite(backend, middle, end, options, awaitSpace);
    }
    return awaitSpace.test(bytes)
        && backend.compactRange(ColumnFamily.VALUES, fromKey, endKey, options);
  }

  private static RowIterator openList(RocksDbBackend backend) {
    return backend.newIterator(
        ColumnFamily.META, null, ROW_PREFIX, KeyCodec.prefixEnd(ROW_PREFIX), false);
  }
}
