package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.backup.Buckets.EntrySink;
import io.tidemark.backup.bbolt.BboltReader;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Codec for the {@code tidemark_state} bucket of an archived snapshot. It holds the rows that a new
 * cluster does not inherit, but that decide how the log after the snapshot is applied: members,
 * alarms, the exact rows of leases and quotas, the feature level and the deduplication state. etcd
 * and an ordinary restore ignore it.
 */
final class StateBucket {
  static final String NAME = "tidemark_state";

  /**
   * The key of the term (8 bytes) and the index (8 bytes). Other keys are a table code and the key
   * of a row.
   */
  private static final ByteString POSITION_KEY = ByteString.copyFrom(new byte[1]);

  private static final int POSITION_BYTES = 2 * Long.BYTES;

  /** In the order of their codes. The other tables are restored exactly from their own buckets. */
  private static final List<SystemTable> TABLES =
      List.of(
          SystemTable.MEMBER,
          SystemTable.LEASE,
          SystemTable.ALARM,
          SystemTable.META,
          SystemTable.BATCH,
          SystemTable.REMOVED_MEMBER,
          SystemTable.QUOTA);

  private StateBucket() {}

  static void export(ReadView view, EntrySink entrySink) {
    ByteBuffer position =
        ByteBuffer.allocate(POSITION_BYTES)
            .putLong(view.applied().term())
            .putLong(view.applied().index());
    entrySink.accept(POSITION_KEY, ByteString.copyFrom(position.array()));
    for (SystemTable table : TABLES) {
      ByteString code = ByteString.copyFrom(new byte[] {table.code()});
      view.tableScan(table, (key, value) -> entrySink.accept(code.concat(key), value));
    }
  }

  static void restore(ByteString key, ByteString value, BulkLoader loader) {
    for (SystemTable table : TABLES) {
      if (key.byteAt(0) == table.code()) {
        loader.tablePut(
            table,
            ByteString.copyFrom(key.substring(1).asReadOnlyByteBuffer()),
            ByteString.copyFrom(value.asReadOnlyByteBuffer()));
      }
    }
  }

  /**
   * Returns the log position of a file.
   *
   * @throws CorruptFileException if the file does not have this bucket
   */
  static LogPosition position(BboltReader file) throws IOException {
    ByteBuffer position =
        file.get(NAME, POSITION_KEY).orElse(ByteString.EMPTY).asReadOnlyByteBuffer();
    if (position.remaining() < POSITION_BYTES) {
      throw new CorruptFileException("it was not written by a continuous backup");
    }
    return new LogPosition(position.getLong(), position.getLong());
  }
}
