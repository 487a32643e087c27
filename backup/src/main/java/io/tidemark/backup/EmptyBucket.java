package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;

/**
 * Codec for an etcd bucket that holds only cluster-specific state. It is exported empty and ignored
 * on restore.
 */
record EmptyBucket(String name) implements BucketCodec {
  @Override
  public void export(ReadView view, EntrySink entrySink) {
    // Nothing to export.
  }

  @Override
  public void restore(ByteString key, ByteString value, BulkLoader loader) {
    // The entry is discarded, because it describes the source cluster.
  }
}
