package io.tidemark.statemachine.backup;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.backup.bbolt.CorruptFileException;
import java.io.IOException;

/** One of etcd's buckets, and what it stands for in a store. */
interface BucketCodec {
  /** Takes the entries of a bucket, ascending by key. */
  @FunctionalInterface
  interface EntrySink {
    void put(ByteString key, ByteString value) throws IOException;
  }

  /** The bucket's name. */
  String name();

  /** Gives the bucket's entries, ascending by key and the same each time. */
  void export(ReadView view, EntrySink entrySink) throws IOException;

  /** Takes over an entry of a file; what a new cluster decides for itself is left out. */
  void restore(ByteString key, ByteString value, BulkLoader loader) throws CorruptFileException;
}
