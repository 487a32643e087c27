package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.schema.KeyCodec;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The system tables as an entry sees them: its own rows over the store's. Thread: apply. */
public final class SystemTableOverlay {
  private final StoreReader base;
  private final Map<SystemTable, NavigableMap<ByteString, Optional<ByteString>>> changed =
      new EnumMap<>(SystemTable.class);

  public SystemTableOverlay(StoreReader base) {
    this.base = base;
  }

  public @Nullable ByteString get(SystemTable table, ByteString key) {
    Optional<ByteString> writes = rows(table).get(key);
    return writes != null ? writes.orElse(null) : base.tableGet(table, key);
  }

  public void put(SystemTable table, ByteString key, ByteString value) {
    rows(table).put(key, Optional.of(value));
  }

  public void delete(SystemTable table, ByteString key) {
    rows(table).put(key, Optional.empty());
  }

  /** Visits the first rows whose key begins with {@code prefix}, ascending. */
  public void scan(
      SystemTable table, ByteString prefix, int max, BiConsumer<ByteString, ByteString> visitor) {
    List<Map.Entry<ByteString, Optional<ByteString>>> writes = new ArrayList<>();
    for (Map.Entry<ByteString, Optional<ByteString>> row :
        rows(table).tailMap(prefix, true).entrySet()) {
      if (!row.getKey().startsWith(prefix)) {
        break;
      }
      writes.add(row);
    }
    NavigableMap<ByteString, ByteString> merged = sortedMap();
    // Each own row may hide one of the store's.
    base.tableScan(table, prefix, (long) max + writes.size(), merged::put);
    for (Map.Entry<ByteString, Optional<ByteString>> row : writes) {
      row.getValue()
          .ifPresentOrElse(
              present -> merged.put(row.getKey(), present), () -> merged.remove(row.getKey()));
    }
    merged.entrySet().stream()
        .limit(max)
        .forEach(row -> visitor.accept(row.getKey(), row.getValue()));
  }

  public void writeTo(TxnBatchWriter rows) {
    changed.forEach(
        (table, writes) ->
            writes.forEach(
                (key, value) -> {
                  byte[] tableKey = KeyCodec.tableKey(table, key);
                  value.ifPresentOrElse(
                      present -> rows.tablePut(tableKey, present),
                      () -> rows.tableDelete(tableKey));
                }));
  }

  private NavigableMap<ByteString, Optional<ByteString>> rows(SystemTable table) {
    return changed.computeIfAbsent(table, ignored -> sortedMap());
  }

  private static <V> NavigableMap<ByteString, V> sortedMap() {
    return new TreeMap<>(KeyComparator::compare);
  }
}
