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
 * Builds the count index for a store of format 1, reading all keys and the history once. The new
 * format version is written last, so an interrupted upgrade restarts from the beginning.
 */
final class CountIndexUpgrade {
  private static final int MAX_BATCH_BYTES = 1024 * 1024;

  private final RocksDbBackend backend;
  private final CountIndexConfig indexConfig;
  private SerializedWriteBatch batch = new SerializedWriteBatch(MAX_BATCH_BYTES);
  private int groupBuckets;
  private long bucketKeys;
  private long groupKeys;
  private byte[] bucketStart = {};
  private byte[] groupStart = {};

  private CountIndexUpgrade(RocksDbBackend backend) {
    this.backend = backend;
    this.indexConfig = backend.countIndexConfig();
  }

  /** Runs the upgrade. The caller must then write the new format version. */
  static void run(RocksDbBackend backend) {
    CountIndexUpgrade upgrade = new CountIndexUpgrade(backend);
    upgrade.batch.deleteRange(
        backend.columnFamilyId(ColumnFamily.COUNT), new byte[] {0}, new byte[] {(byte) 0xff});
    upgrade.countKeys();
    upgrade.addHistory();
    backend.write(upgrade.batch.toBytes());
  }

  private void countKeys() {
    int half = CountIndexConfig.half(indexConfig.maxKeysPerBucket());
    try (RowIterator live =
        backend.newIterator(ColumnFamily.LIVE, null, new byte[0], null, false)) {
      for (; live.isValid(); live.next()) {
        if (bucketKeys == half) {
          finishBucket();
          bucketStart = live.key();
        }
        bucketKeys++;
      }
    }
    if (bucketKeys > 0) {
      finishBucket();
      finishGroup();
    }
  }

  private void finishBucket() {
    if (groupBuckets == CountIndexConfig.half(indexConfig.maxBucketsPerGroup())) {
      finishGroup();
      groupStart = bucketStart;
    }
    put(CountKeyCodec.BUCKET, new CountSpan(wrap(bucketStart), null, bucketKeys, 0));
    groupBuckets++;
    groupKeys += bucketKeys;
    bucketKeys = 0;
  }

  private void finishGroup() {
    put(CountKeyCodec.GROUP, new CountSpan(wrap(groupStart), null, groupKeys, groupBuckets));
    groupBuckets = 0;
    groupKeys = 0;
  }

  private void put(byte code, CountSpan span) {
    add(CountKeyCodec.spanKey(code, span.start), span.encode(code));
  }

  private void addHistory() {
    KeyCountDeltas deltas = new KeyCountDeltas(this::add);
    try (RowIterator iterator =
        backend.newIterator(ColumnFamily.REV, null, new byte[0], null, false)) {
      for (; iterator.isValid(); iterator.next()) {
        RevisionRow row = RevisionRow.decode(iterator.key(), iterator.value());
        VersionedValue version = row.version();
        deltas.record(
            version.modRevision(), row.key(), row.prevRevision() != 0, !version.tombstone());
      }
    }
    deltas.finish();
  }

  private void add(byte[] key, byte[] value) {
    batch.put(backend.columnFamilyId(ColumnFamily.COUNT), key, value);
    if (batch.size() > MAX_BATCH_BYTES) {
      backend.write(batch.toBytes());
      batch = new SerializedWriteBatch(MAX_BATCH_BYTES);
    }
  }

  private static ByteString wrap(byte[] start) {
    return ByteString.copyFrom(start);
  }
}
