package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import java.io.IOException;

/** Converts between a bbolt bucket and the corresponding data in a Tidemark store. */
interface BucketCodec {
  /** Receives the entries of a bucket in ascending key order. */
  @FunctionalInterface
  interface EntrySink {
    void put(ByteString key, ByteString value) throws IOException;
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
