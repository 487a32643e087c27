package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.schema.KeyCodec;
import java.util.EnumMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Overlays a transaction's uncommitted system table rows on the committed ones. Confined to the
 * apply thread.
 */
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

  /**
   * Scans like {@link StoreReader#tableScan}, including the uncommitted rows. The visitor may
   * change the table; the scan does not see those changes.
   */
  public boolean scan(
      SystemTable table, ByteString prefix, BiPredicate<ByteString, ByteString> visitor) {
    NavigableMap<ByteString, Optional<ByteString>> writes = sortedMap();
    changedRows(table, prefix).forEach(row -> writes.put(row.getKey(), row.getValue()));
    if (writes.isEmpty()) {
      return base.tableScan(table, prefix, visitor);
    }
    return base.tableScan(
            table,
            prefix,
            (key, stored) ->
                writes.containsKey(key)
                    ? drain(writes.headMap(key, true), visitor)
                    : drain(writes.headMap(key, false), visitor) && visitor.test(key, stored))
        && drain(writes, visitor);
  }

  /** Returns the uncommitted rows whose key starts with {@code prefix}, including deletions. */
  public Stream<Map.Entry<ByteString, Optional<ByteString>>> changedRows(
      SystemTable table, ByteString prefix) {
    return rows(table).tailMap(prefix, true).entrySet().stream()
        .takeWhile(row -> row.getKey().startsWith(prefix));
  }

  private static boolean drain(
      NavigableMap<ByteString, Optional<ByteString>> writes,
      BiPredicate<ByteString, ByteString> visitor) {
    for (var row = writes.pollFirstEntry(); row != null; row = writes.pollFirstEntry()) {
      if (row.getValue().isPresent() && !visitor.test(row.getKey(), row.getValue().get())) {
        return false;
      }
    }
    return true;
  }

  public void writeTo(TxnBatchWriter rows) {
    changed.forEach((table, writes) ->
        writes.forEach((key, value) -> {
          byte[] tableKey = KeyCodec.tableKey(table, key);
          value.ifPresentOrElse(
              present -> rows.tablePut(tableKey, present), () -> rows.tableDelete(tableKey));
        }));
  }

  private NavigableMap<ByteString, Optional<ByteString>> rows(SystemTable table) {
    return changed.computeIfAbsent(table, ignored -> sortedMap());
  }

  private static <V> NavigableMap<ByteString, V> sortedMap() {
    return new TreeMap<>(KeyComparator::compare);
  }
}
