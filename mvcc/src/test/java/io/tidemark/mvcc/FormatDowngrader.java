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

/** Makes a closed store what it would be, had a version with format 2 written it. */
final class FormatDowngrader {
  private static final byte[] FORMAT = ByteString.copyFromUtf8("format").toByteArray();

  private FormatDowngrader() {}

  static void two(Path directory, MvccLimits limits, CountIndexConfig shape) {
    RocksDbBackend engine = RocksDbBackend.open(directory, limits, shape);
    try {
      SerializedWriteBatch batch = new SerializedWriteBatch(1024);
      int settled = engine.familyId(ColumnFamily.SETTLED);
      batch.deleteRange(settled, new byte[0], KeyCodec.fromMain(Long.MAX_VALUE));
      long keys = 0;
      try (RowIterator cur = engine.scan(ColumnFamily.CUR, null, new byte[0], null, false)) {
        for (; cur.valid(); cur.next(), keys++) {
          byte[] mod = Arrays.copyOf(cur.value(), Long.BYTES);
          batch.put(engine.familyId(ColumnFamily.LIVE), cur.key(), mod);
        }
      }
      byte[] state = engine.get(ColumnFamily.META, StoreState.key());
      if (state != null) {
        BigEndian.putLong(state, 32, BigEndian.getLong(state, 32) + keys * Long.BYTES);
        batch.put(engine.familyId(ColumnFamily.META), StoreState.key(), state);
      }
      batch.put(engine.familyId(ColumnFamily.META), FORMAT, new byte[] {2});
      engine.write(batch.toBytes());
      engine.flush();
    } finally {
      engine.release();
    }
  }
}
