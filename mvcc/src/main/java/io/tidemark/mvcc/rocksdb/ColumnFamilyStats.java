package io.tidemark.mvcc.rocksdb;

import java.util.Map;
import java.util.Objects;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * What a column family consists of.
 *
 * @param files the number of SST files
 * @param fileBytes their size
 * @param fileEntries their rows and tombstones
 * @param tombstones those of the files and of the memtables
 */
public record ColumnFamilyStats(long files, long fileBytes, long fileEntries, long tombstones) {
  static ColumnFamilyStats read(RocksDB db, ColumnFamilyHandle family) throws RocksDBException {
    // The memtables come first, so that a flush in between hides no tombstones.
    long unflushed =
        db.getLongProperty(family, "rocksdb.num-deletes-active-mem-table")
            + db.getLongProperty(family, "rocksdb.num-deletes-imm-mem-tables");
    Map<String, String> tables = db.getMapProperty(family, "rocksdb.aggregated-table-properties");
    ColumnFamilyMetaData files = db.getColumnFamilyMetaData(family);
    return new ColumnFamilyStats(
        files.fileCount(),
        files.size(),
        Long.parseLong(Objects.requireNonNull(tables.get("num_entries"))),
        Long.parseLong(Objects.requireNonNull(tables.get("num_deletions"))) + unflushed);
  }
}
