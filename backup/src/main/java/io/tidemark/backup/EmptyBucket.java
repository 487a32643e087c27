package io.tidemark.backup;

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
}
