package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** Converts between a bbolt bucket and the corresponding data in a Tidemark store. */
interface BucketCodec {
  /** Receives the entries of a bucket in ascending key order. */
  @FunctionalInterface
  interface EntrySink {
    void put(ByteString key, ByteString value) throws IOException;
  }

  /**
   * Returns new codecs for a single file, sorted by name. Some codecs are stateful and cannot be
   * reused.
   */
  static List<BucketCodec> all(Runnable throttle) {
    return List.of(
        new AlarmBucket(),
        new AuthBuckets.Status(),
        new AuthBuckets.Roles(),
        new AuthBuckets.Users(),
        new EmptyBucket("cluster"),
        new KeyBucket(throttle),
        new LeaseBucket(),
        new MembersBucket(),
        new EmptyBucket("members_removed"),
        new MetaBucket(),
        new PolicyBucket(),
        new RevisionBucket());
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

  /**
   * Restores one entry of a snapshot file. By default it is skipped, as specific to the old
   * cluster.
   */
  default void restore(ByteString key, ByteString value, BulkLoader loader)
      throws CorruptFileException {}
}
