package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.rocksdb.SerializedWriteBatch;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.StoreState;
import java.nio.file.Path;
import java.util.Arrays;

/** Rewrites a closed store in storage format 2, for upgrade tests. */
final class FormatDowngrader {
  private static final byte[] FORMAT = ByteString.copyFromUtf8("format").toByteArray();

  private FormatDowngrader() {}

  static void downgradeToFormat2(Path directory, MvccLimits limits, CountIndexConfig indexConfig) {
    RocksDbBackend backend = RocksDbBackend.open(directory, limits, indexConfig);
    try {
      SerializedWriteBatch batch = new SerializedWriteBatch(1024);
      int settledId = backend.columnFamilyId(ColumnFamily.SETTLED);
      batch.deleteRange(settledId, new byte[0], KeyCodec.revisionLowerBound(Long.MAX_VALUE));
      long keys = 0;
      try (RowIterator cur =
          backend.newIterator(ColumnFamily.CUR, null, new byte[0], null, false)) {
        for (; cur.isValid(); cur.next(), keys++) {
          byte[] modRevision = Arrays.copyOf(cur.value(), Long.BYTES);
          batch.put(backend.columnFamilyId(ColumnFamily.LIVE), cur.key(), modRevision);
        }
      }
      byte[] state = backend.get(ColumnFamily.META, StoreState.key());
      if (state != null) {
        BigEndian.putLong(state, 32, BigEndian.getLong(state, 32) + keys * Long.BYTES);
        batch.put(backend.columnFamilyId(ColumnFamily.META), StoreState.key(), state);
      }
      batch.put(backend.columnFamilyId(ColumnFamily.META), FORMAT, new byte[] {2});
      backend.write(batch.toBytes());
      backend.flush();
    } finally {
      backend.release();
    }
  }
}
