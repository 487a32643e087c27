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
 * Gives a store of format 1 or 2 its rows of {@code settled}. Those formats had the revision of
 * each key in {@code live} instead, which is emptied on the way. Reads all keys and the superseded
 * versions once; interrupted, it can begin anew.
 */
final class RetainedVersionsUpgrade {
  private static final int MAX_BATCH_BYTES = 1024 * 1024;
  private static final int LEGACY_LIVE_VALUE_BYTES = Long.BYTES;

  private final RocksDbBackend backend;
  private final int settledId;
  private final int liveId;

  /** First revision of which compaction has passed no row of {@code rev}. */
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
   * Writes the rows and returns the state that the store has then. The caller writes it, together
   * with the mark of the new format.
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
          continue; // an earlier attempt came this far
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
