package io.tidemark.mvcc.upgrade;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.count.CountKeyCodec;
import io.tidemark.mvcc.count.CountSpan;
import io.tidemark.mvcc.count.KeyCountDeltas;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.rocksdb.SerializedWriteBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.VersionedValue;

/**
 * Gives a store of format 1 its counts. Reads all keys and the history once. The mark of the new
 * format is written last, so that an interrupted upgrade begins anew.
 */
final class CountIndexUpgrade {
  private static final int WRITE_BYTES = 1024 * 1024;

  private final RocksDbBackend engine;
  private final CountIndexConfig shape;
  private SerializedWriteBatch batch = new SerializedWriteBatch(WRITE_BYTES);
  private int spanBuckets;
  private long bucketKeys;
  private long groupKeys;
  private byte[] bucketStart = {};
  private byte[] groupStart = {};

  private CountIndexUpgrade(RocksDbBackend engine) {
    this.engine = engine;
    this.shape = engine.shape();
  }

  /** The caller then writes the mark. */
  static void run(RocksDbBackend engine) {
    CountIndexUpgrade upgrade = new CountIndexUpgrade(engine);
    upgrade.batch.deleteRange(
        engine.familyId(ColumnFamily.COUNT), new byte[] {0}, new byte[] {(byte) 0xff});
    upgrade.countKeys();
    upgrade.addHistory();
    engine.write(upgrade.batch.toBytes());
  }

  private void countKeys() {
    int half = CountIndexConfig.half(shape.bucketKeys());
    try (RowIterator live = engine.scan(ColumnFamily.LIVE, null, new byte[0], null, false)) {
      for (; live.valid(); live.next()) {
        if (bucketKeys == half) {
          endBucket();
          bucketStart = live.key();
        }
        bucketKeys++;
      }
    }
    if (bucketKeys > 0) {
      endBucket();
      endGroup();
    }
  }

  private void endBucket() {
    if (spanBuckets == CountIndexConfig.half(shape.groupBuckets())) {
      endGroup();
      groupStart = bucketStart;
    }
    put(CountKeyCodec.BUCKET, new CountSpan(wrap(bucketStart), null, bucketKeys, 0));
    spanBuckets++;
    groupKeys += bucketKeys;
    bucketKeys = 0;
  }

  private void endGroup() {
    put(CountKeyCodec.GROUP, new CountSpan(wrap(groupStart), null, groupKeys, spanBuckets));
    spanBuckets = 0;
    groupKeys = 0;
  }

  private void put(byte code, CountSpan span) {
    add(CountKeyCodec.spanKey(code, span.start), span.encode(code));
  }

  private void addHistory() {
    KeyCountDeltas nets = new KeyCountDeltas(this::add);
    try (RowIterator scan = engine.scan(ColumnFamily.REV, null, new byte[0], null, false)) {
      for (; scan.valid(); scan.next()) {
        RevisionRow row = RevisionRow.decode(scan.key(), scan.value());
        VersionedValue version = row.version();
        nets.change(version.mod(), row.key(), row.before() != 0, !version.tombstone());
      }
    }
    nets.finish();
  }

  private void add(byte[] key, byte[] value) {
    batch.put(engine.familyId(ColumnFamily.COUNT), key, value);
    if (batch.size() > WRITE_BYTES) {
      engine.write(batch.toBytes());
      batch = new SerializedWriteBatch(WRITE_BYTES);
    }
  }

  private static ByteString wrap(byte[] start) {
    return ByteString.copyFrom(start);
  }
}
