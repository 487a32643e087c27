package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.stamp.RevisionStamp;
import io.tidemark.statemachine.stamp.StampTable;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Codec for the {@code tidemark_revisions} bucket, which holds the rows of the REVISION table. etcd
 * and its tools ignore a bucket that they do not know.
 */
final class RevisionBucket implements BucketCodec {
  @Override
  public String name() {
    return "tidemark_revisions";
  }

  @Override
  public boolean isWritten(ReadView view) {
    return StampTable.ceiling(view, 0) != null;
  }

  @Override
  public void export(ReadView view, EntrySink entrySink) throws IOException {
    try {
      StampTable.forEach(
          view,
          0,
          stamp -> {
            try {
              entrySink.put(stamp.key(), stamp.value());
              return true;
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  @Override
  public void restore(ByteString key, ByteString value, BulkLoader loader)
      throws CorruptFileException {
    RevisionStamp stamp;
    try {
      stamp = RevisionStamp.decode(key, value);
    } catch (IllegalArgumentException e) {
      throw new CorruptFileException("malformed entry in the " + name() + " bucket");
    }
    // etcd does not compact this bucket, and a restore can raise the compact revision.
    if (stamp.last() >= loader.compactRevision()) {
      loader.tablePut(SystemTable.REVISION, stamp.key(), stamp.value());
    }
  }
}
