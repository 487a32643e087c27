package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Converts between a bbolt bucket and the corresponding data in a Tidemark store. */
interface BucketCodec {
  /** Receives the entries of a bucket in ascending key order. */
  @FunctionalInterface
  interface EntrySink {
    void put(ByteString key, ByteString value) throws IOException;
  }

  /** Passes the rows of a table to a sink in ascending order, one at a time. */
  static void scan(ReadView view, SystemTable table, EntrySink rowSink) throws IOException {
    try {
      view.tableScan(
          table,
          (key, value) -> {
            try {
              rowSink.put(key, value);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  String name();

  /** Returns whether the file gets this bucket. It gets all of etcd's, even if they are empty. */
  default boolean isWritten(ReadView view) {
    return true;
  }

  /**
   * Writes the bucket's entries in ascending key order. Must produce the same entries on every call
   * with the same view.
   */
  void export(ReadView view, EntrySink entrySink) throws IOException;

  /** Restores one entry of a snapshot file. Entries specific to the old cluster are skipped. */
  void restore(ByteString key, ByteString value, BulkLoader loader) throws CorruptFileException;
}
