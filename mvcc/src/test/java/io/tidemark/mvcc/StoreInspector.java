package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.RevisionRow;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.BiConsumer;

/** Reads the raw RocksDB rows of a store, for tests. */
public final class StoreInspector {
  private StoreInspector() {}

  public static RocksDbBackend backend(MvccStore store) {
    return store.backend();
  }

  static void forEachRow(MvccStore store, ColumnFamily family, BiConsumer<byte[], byte[]> visitor) {
    try (RowIterator iterator =
        store.backend().newIterator(family, null, new byte[0], null, false)) {
      for (; iterator.isValid(); iterator.next()) {
        visitor.accept(iterator.key(), iterator.value());
      }
    }
  }

  /** Returns each row as {@code key=value} in hex. */
  public static List<String> hexRows(MvccStore store, ColumnFamily family) {
    HexFormat hex = HexFormat.of();
    List<String> rows = new ArrayList<>();
    forEachRow(store, family, (k, v) -> rows.add(hex.formatHex(k) + "=" + hex.formatHex(v)));
    return rows;
  }

  /**
   * Deletes the compacted changes, and returns the logical size of those that remain, without those
   * that only a watch from the compact revision reads.
   */
  public static long accountedBytes(MvccStore store) {
    store.defragment().join();
    long[] sum = {0};
    forEachRow(
        store,
        ColumnFamily.EVENTS,
        (key, bytes) -> {
          RevisionRow row = RevisionRow.decode(key, bytes);
          long overhead = 48 + 2L * row.key().size();
          sum[0] += overhead + row.version().valueBytes();
          if (row.version().modRevision() == store.compactRevision()) {
            sum[0] -= row.version().tombstone() ? overhead : 0;
            sum[0] -= row.replaced() == null ? 0 : overhead + row.replaced().valueBytes();
          }
        });
    return sum[0];
  }

  public static int rowCount(MvccStore store, ColumnFamily family) {
    return hexRows(store, family).size();
  }

  public static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
