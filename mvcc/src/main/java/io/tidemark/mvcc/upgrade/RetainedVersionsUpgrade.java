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
  private static final int WRITE_BYTES = 1024 * 1024;
  private static final int FORMER_LIVE_BYTES = Long.BYTES;

  private final RocksDbBackend engine;
  private final int settled;
  private final int live;

  /** First revision of which compaction has passed no row of {@code rev}. */
  private final long unpassed;

  private final SerializedWriteBatch batch = new SerializedWriteBatch(WRITE_BYTES);

  private RetainedVersionsUpgrade(RocksDbBackend engine) {
    this.engine = engine;
    this.settled = engine.familyId(ColumnFamily.SETTLED);
    this.live = engine.familyId(ColumnFamily.LIVE);
    byte[] row = engine.get(ColumnFamily.META, CompactionState.key());
    CompactionState sweep = row == null ? CompactionState.INITIAL : CompactionState.decode(row);
    this.unpassed = sweep.sub() == 0 ? sweep.main() : sweep.main() + 1;
  }

  /**
   * Writes the rows and returns the state that the store has then. The caller writes it, together
   * with the mark of the new format.
   */
  static StoreState run(RocksDbBackend engine, StoreState before) {
    RetainedVersionsUpgrade upgrade = new RetainedVersionsUpgrade(engine);
    upgrade.addReplaced();
    long keys = upgrade.addNewest();
    upgrade.write();
    return new StoreState(
        before.term(),
        before.index(),
        before.revision(),
        before.compactRevision(),
        before.writtenBytes() - keys * FORMER_LIVE_BYTES);
  }

  private long addNewest() {
    long keys = 0;
    try (RowIterator scan = engine.scan(ColumnFamily.LIVE, null, new byte[0], null, false)) {
      for (; scan.valid(); scan.next(), keys++) {
        byte[] row = scan.value();
        if (row.length == 0) {
          continue; // an earlier attempt came this far
        }
        ByteString key = UnsafeByteOperations.unsafeWrap(scan.key());
        add(key, BigEndian.getLong(row, 0));
        batch.beginPut(live, key, 0);
        if (batch.size() > WRITE_BYTES) {
          write();
        }
      }
    }
    return keys;
  }

  private void addReplaced() {
    try (RowIterator scan = engine.scan(ColumnFamily.HIST, null, new byte[0], null, false)) {
      for (; scan.valid(); scan.next()) {
        byte[] key = scan.key();
        add(UnsafeByteOperations.unsafeWrap(KeyCodec.histUserKey(key)), KeyCodec.histMain(key));
        if (batch.size() > WRITE_BYTES) {
          write();
        }
      }
    }
  }

  private void add(ByteString key, long main) {
    if (main < unpassed) {
      batch.beginPut(settled, KeyCodec.settledKey(main, key), 0);
    }
  }

  private void write() {
    engine.write(batch.toBytes());
    batch.clear();
  }
}
