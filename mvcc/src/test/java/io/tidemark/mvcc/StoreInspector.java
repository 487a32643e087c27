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

  /** Returns the total size of the rows that count toward the logical database size. */
  public static long accountedBytes(MvccStore store) {
    long[] sum = {0};
    for (ColumnFamily family :
        List.of(
            ColumnFamily.LATEST, ColumnFamily.KEYS, ColumnFamily.HISTORY, ColumnFamily.EVENTS)) {
      forEachRow(store, family, (key, value) -> sum[0] += key.length + value.length);
    }
    forEachRow(
        store,
        ColumnFamily.EVENTS,
        (key, value) -> sum[0] -= RevisionRow.decode(key, value).version().value().size());
    return sum[0];
  }

  public static int rowCount(MvccStore store, ColumnFamily family) {
    return hexRows(store, family).size();
  }

  public static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
