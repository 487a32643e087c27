package io.tidemark.mvcc.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.primitives.Ints;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.TableProperties;
import org.rocksdb.WriteOptions;

/** Tests that RocksDB's memory follows the store's limits with large values and with long keys. */
@Tag("slow")
final class NativeMemoryTest {
  private static final int CACHE_BYTES = 4 << 20;

  private final RocksDbOptions store =
      RocksDbOptions.create(
          MvccLimits.defaults().withMemoryBytes(CACHE_BYTES, 16 << 20), Long.MAX_VALUE, false);
  private final Options options = new Options(store.db(), store.forColumnFamily(ColumnFamily.KEYS));
  private final WriteOptions write = new WriteOptions().setDisableWAL(true);

  @AfterEach
  void close() {
    write.close();
    options.close();
    store.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {100_000, 1_500_000})
  void blockCacheKeepsItsCapacityWhileItPinsManyIndexes(int valueBytes, @TempDir Path directory)
      throws RocksDBException {
    int files = 100;
    byte[] value = new byte[valueBytes];
    try (FlushOptions flush = new FlushOptions();
        RocksDB db = RocksDB.open(options, directory.toString())) {
      for (int i = 0; i < files; i++) {
        db.put(write, Ints.toByteArray(i), value);
        db.flush(flush);
      }
      for (int i = 0; i < files; i++) {
        assertArrayEquals(value, db.get(Ints.toByteArray(i)));
        long usage = store.blockCacheUsage();
        assertTrue(usage <= CACHE_BYTES, () -> "the cache holds " + usage + " bytes");
      }
    }
  }

  @Test
  void compactionOfLongKeysBuildsSmallIndexes(@TempDir Path directory) throws RocksDBException {
    try (RocksDB db = RocksDB.open(options, directory.toString())) {
      // Most neighbors differ only in their last byte, so an index cannot shorten these keys.
      for (int version = 0; version < 7; version++) {
        for (int key = 1000; key < 3000; key++) {
          db.put(write, (key + "k".repeat(4000) + version).getBytes(UTF_8), new byte[8]);
        }
      }
      db.compactRange();
      long largest =
          db.getPropertiesOfAllTables().values().stream()
              .mapToLong(TableProperties::getIndexSize)
              .max()
              .orElseThrow();
      assertTrue(largest <= CACHE_BYTES / 3, () -> "an index has " + largest + " bytes");
    }
  }
}
