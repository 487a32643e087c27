package io.tidemark.statemachine.backup;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;

/** A bucket that etcd has and whose content belongs to a running cluster, not to its data. */
record EmptyBucket(String name) implements BucketCodec {
  @Override
  public void export(ReadView view, EntrySink entrySink) {
    // nothing of it outlives the cluster
  }

  @Override
  public void restore(ByteString key, ByteString value, BulkLoader loader) {
    // nothing of it outlives the cluster
  }
}
