package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.backup.bbolt.BboltReader;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.common.log.AppliedPosition;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Codec for the {@code tidemark_state} bucket of an archived snapshot. It holds the rows that a new
 * cluster does not inherit, but that decide how the log after the snapshot is applied: members,
 * alarms, lease renewals, the feature level and the deduplication state. etcd and an ordinary
 * restore ignore it.
 */
final class StateBucket implements BucketCodec {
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
          SystemTable.REMOVED_MEMBER);

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public void export(ReadView view, EntrySink entrySink) throws IOException {
    ByteBuffer position =
        ByteBuffer.allocate(POSITION_BYTES)
            .putLong(view.applied().term())
            .putLong(view.applied().index());
    entrySink.put(POSITION_KEY, ByteString.copyFrom(position.array()));
    for (SystemTable table : TABLES) {
      ByteString code = ByteString.copyFrom(new byte[] {table.code()});
      BucketCodec.scan(view, table, (key, value) -> entrySink.put(code.concat(key), value));
    }
  }

  @Override
  public void restore(ByteString key, ByteString value, BulkLoader loader) {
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
  static AppliedPosition position(BboltReader file) throws IOException {
    List<ByteString> found = new ArrayList<>();
    file.forEachEntry(
        NAME,
        (key, value) -> {
          if (key.equals(POSITION_KEY) && value.size() >= POSITION_BYTES) {
            found.add(ByteString.copyFrom(value.asReadOnlyByteBuffer()));
          }
        });
    if (found.isEmpty()) {
      throw new CorruptFileException("it was not written by a continuous backup");
    }

    ByteBuffer position = found.get(0).asReadOnlyByteBuffer();
    return new AppliedPosition(position.getLong(), position.getLong());
  }
}
