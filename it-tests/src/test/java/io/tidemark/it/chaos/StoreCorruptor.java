package io.tidemark.it.chaos;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/** Corrupts the store of a stopped member by writing to RocksDB directly. */
final class StoreCorruptor {
  /** The column family with each key's latest version. A small value ends its row. */
  private static final String KEYS_COLUMN_FAMILY = "keys";

  private StoreCorruptor() {}

  /**
   * Flips one bit of a key's small value while keeping RocksDB's checksums valid (silent
   * corruption).
   */
  static void flipBit(Path dataDirectory, String key) throws IOException, RocksDBException {
    Path home = dataDirectory.resolve("member").resolve("kv");
    String store = home.resolve(Files.readString(home.resolve("CURRENT")).trim()).toString();
    List<ColumnFamilyDescriptor> columnFamilies = new ArrayList<>();
    try (Options options = new Options()) {
      for (byte[] name : RocksDB.listColumnFamilies(options, store)) {
        columnFamilies.add(new ColumnFamilyDescriptor(name));
      }
    }
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (DBOptions options = new DBOptions();
        RocksDB db = RocksDB.open(options, store, columnFamilies, handles);
        WriteOptions noWal = new WriteOptions().setDisableWAL(true);
        FlushOptions flush = new FlushOptions().setWaitForFlush(true)) {
      ColumnFamilyHandle current = handles.get(currentColumnFamilyIndex(columnFamilies));
      byte[] name = key.getBytes(StandardCharsets.UTF_8);
      byte[] row = db.get(current, name);
      row[row.length - 1] ^= 1;
      db.put(current, noWal, name, row);
      db.flush(flush, current);
      handles.forEach(ColumnFamilyHandle::close);
    }
  }

  private static int currentColumnFamilyIndex(List<ColumnFamilyDescriptor> columnFamilies) {
    for (int i = 0; i < columnFamilies.size(); i++) {
      if (new String(columnFamilies.get(i).getName(), StandardCharsets.US_ASCII)
          .equals(KEYS_COLUMN_FAMILY)) {
        return i;
      }
    }
    throw new AssertionError("no column family " + KEYS_COLUMN_FAMILY);
  }
}
