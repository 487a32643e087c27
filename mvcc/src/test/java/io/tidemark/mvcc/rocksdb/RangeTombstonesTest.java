package io.tidemark.mvcc.rocksdb;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.StoreInspector;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rocksdb.Snapshot;
import org.rocksdb.TableProperties;

/**
 * Tests that the range tombstones of successive compactions do not overlap. RocksDB splits those
 * that do into a quadratic number of fragments, which it keeps in memory.
 */
final class RangeTombstonesTest {
  private static final int COMPACTIONS = 100;

  @ParameterizedTest
  @CsvSource({"1, false", "2, true", "70, false", "300, true"})
  void fragmentsGrowLinearly(int revisions, boolean deletes, @TempDir Path directory)
      throws Exception {
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      RocksDbBackend backend = StoreInspector.backend(store);
      // The snapshots make the flush write each fragment.
      List<Snapshot> snapshots = new ArrayList<>();
      for (int index = 1; index <= COMPACTIONS; index++) {
        try (WriteTxn txn = store.begin(1, index)) {
          for (int i = 0; i < revisions; i++) {
            if (deletes && i % 2 == 1) {
              txn.deleteRange(KeyRange.ALL, deleted -> {});
            } else {
              txn.put(utf8("key"), utf8("value"), 0);
            }
            txn.finishCommand();
          }
          txn.compact(txn.revision());
          txn.commit();
        }
        store.physicalCompaction(store.revision()).get();
        snapshots.add(backend.takeSnapshot());
      }
      store.flush();

      for (ColumnFamily family : ColumnFamily.values()) {
        long fragments =
            backend.db.getPropertiesOfAllTables(backend.handle(family)).values().stream()
                .mapToLong(TableProperties::getNumRangeDeletions)
                .sum();
        assertTrue(fragments <= 5 * COMPACTIONS, family + " has " + fragments);
      }
      snapshots.forEach(backend::releaseSnapshot);
    }
  }
}
