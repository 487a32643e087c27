package io.tidemark.statemachine.backup;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;

/** A bucket that etcd has and whose content belongs to a running cluster, not to its data. */
record EmptyBucket(String name) implements BucketCodec {
  @Override
  public void write(ReadView view, EntrySink out) {
    // nothing of it outlives the cluster
  }

  @Override
  public void read(ByteString key, ByteString value, BulkLoader into) {
    // nothing of it outlives the cluster
  }
}
