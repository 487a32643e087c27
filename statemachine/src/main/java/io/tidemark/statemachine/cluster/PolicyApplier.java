package io.tidemark.statemachine.cluster;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.tidemarkpb.Policy;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import java.util.Optional;

/** Applies the policy commands of one log entry. Confined to the apply thread. */
public final class PolicyApplier {
  private final WriteTxn txn;
  private boolean changed;

  public PolicyApplier(WriteTxn txn) {
    this.txn = txn;
  }

  /** Returns whether a command of this entry has changed the table. */
  public boolean hasChanges() {
    return changed;
  }

  /**
   * Stores a valid policy or, if it sets no priority, deletes the policy of its subject.
   *
   * @return an error, or empty on success
   */
  public Optional<EtcdError> apply(Policy policy) {
    ByteString key = PolicySchema.key(policy);
    boolean exists = txn.tableGet(SystemTable.POLICY, key) != null;
    if (policy.hasPriority()) {
      if (!exists && count() >= PolicySchema.MAX_POLICIES) {
        return Optional.of(EtcdError.TOO_MANY_POLICIES);
      }
      txn.tablePut(SystemTable.POLICY, key, policy.toByteString());
    } else if (exists) {
      txn.tableDelete(SystemTable.POLICY, key);
    } else {
      return Optional.of(EtcdError.POLICY_NOT_FOUND);
    }
    changed = true;
    return Optional.empty();
  }

  private int count() {
    int[] count = {0};
    txn.tableScan(SystemTable.POLICY, (key, row) -> count[0]++);
    return count[0];
  }
}
