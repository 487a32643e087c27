package io.tidemark.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.tidemarkpb.Policy;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.cluster.PolicySchema;
import io.tidemark.statemachine.cluster.PolicyTable;
import java.io.IOException;

/**
 * Codec for the {@code tidemark_policies} bucket, which holds the rows of the POLICY table. etcd
 * and its tools ignore a bucket that they do not know.
 */
final class PolicyBucket implements BucketCodec {
  private int restored;

  @Override
  public String name() {
    return "tidemark_policies";
  }

  @Override
  public boolean isWritten(ReadView view) {
    return !PolicyTable.load(view).all().isEmpty();
  }

  @Override
  public void export(ReadView view, EntrySink entrySink) throws IOException {
    for (Policy policy : PolicyTable.load(view).all()) {
      entrySink.put(PolicySchema.key(policy), policy.toByteString());
    }
  }

  @Override
  public void restore(ByteString key, ByteString value, BulkLoader loader)
      throws CorruptFileException {
    Policy policy;
    try {
      policy = PolicySchema.validate(Policy.parseFrom(value));
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new CorruptFileException("malformed policy in the " + name() + " bucket");
    }
    if (++restored > PolicySchema.MAX_POLICIES) {
      throw new CorruptFileException("too many policies in the " + name() + " bucket");
    }
    // A policy of a later release may have only options that this release does not know.
    if (policy.hasPriority()) {
      loader.tablePut(SystemTable.POLICY, PolicySchema.key(policy), policy.toByteString());
    }
  }
}
