package io.tidemark.mvcc.upgrade;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.rocksdb.SerializedWriteBatch;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CompactionState;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.StoreState;

/**
 * Builds the {@code settled} column family for a store of format 1 or 2. Those formats stored each
 * key's mod revision as its value in {@code live}; the upgrade clears those values. It reads all
 * keys and superseded versions once, and can be rerun after an interruption.
 */
final class RetainedVersionsUpgrade {
  private static final int MAX_BATCH_BYTES = 1024 * 1024;
  private static final int LEGACY_LIVE_VALUE_BYTES = Long.BYTES;

  private final RocksDbBackend backend;
  private final int settledId;
  private final int liveId;

  /** The first revision of which physical compaction has scanned no row. */
  private final long firstUncompactedRevision;

  private final SerializedWriteBatch batch = new SerializedWriteBatch(MAX_BATCH_BYTES);

  private RetainedVersionsUpgrade(RocksDbBackend backend) {
    this.backend = backend;
    this.settledId = backend.columnFamilyId(ColumnFamily.SETTLED);
    this.liveId = backend.columnFamilyId(ColumnFamily.LIVE);
    byte[] row = backend.get(ColumnFamily.META, CompactionState.key());
    CompactionState compaction =
        row == null ? CompactionState.INITIAL : CompactionState.decode(row);
    this.firstUncompactedRevision =
        compaction.nextSub() == 0 ? compaction.nextMain() : compaction.nextMain() + 1;
  }

  /**
   * Writes the rows and returns the new store state, which the caller must write atomically with
   * the new format version.
   */
  static StoreState run(RocksDbBackend backend, StoreState before) {
    RetainedVersionsUpgrade upgrade = new RetainedVersionsUpgrade(backend);
    upgrade.addSuperseded();
    long keys = upgrade.addNewest();
    upgrade.write();
    return new StoreState(
        before.term(),
        before.index(),
        before.revision(),
        before.compactRevision(),
        before.writtenBytes() - keys * LEGACY_LIVE_VALUE_BYTES);
  }

  private long addNewest() {
    long keys = 0;
    try (RowIterator iterator =
        backend.newIterator(ColumnFamily.LIVE, null, new byte[0], null, false)) {
      for (; iterator.isValid(); iterator.next(), keys++) {
        byte[] row = iterator.value();
        if (row.length == 0) {
          continue; // Already converted by an interrupted attempt.
        }
        ByteString key = UnsafeByteOperations.unsafeWrap(iterator.key());
        add(key, BigEndian.getLong(row, 0));
        batch.beginPut(liveId, key, 0);
        if (batch.size() > MAX_BATCH_BYTES) {
          write();
        }
      }
    }
    return keys;
  }

  private void addSuperseded() {
    try (RowIterator iterator =
        backend.newIterator(ColumnFamily.HIST, null, new byte[0], null, false)) {
      for (; iterator.isValid(); iterator.next()) {
        byte[] key = iterator.key();
        add(UnsafeByteOperations.unsafeWrap(KeyCodec.histUserKey(key)), KeyCodec.histRevision(key));
        if (batch.size() > MAX_BATCH_BYTES) {
          write();
        }
      }
    }
  }

  private void add(ByteString key, long main) {
    if (main < firstUncompactedRevision) {
      batch.beginPut(settledId, KeyCodec.settledKey(main, key), 0);
    }
  }

  private void write() {
    backend.write(batch.toBytes());
    batch.clear();
  }
}
