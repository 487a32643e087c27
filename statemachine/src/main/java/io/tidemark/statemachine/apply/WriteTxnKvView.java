package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.statemachine.kv.KvView;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A {@link KvView} of an entry's write transaction, including its uncommitted writes. Confined to
 * the apply thread.
 */
record WriteTxnKvView(WriteTxn txn) implements KvView {
  /**
   * Returns the current revision, which advances as soon as the running command makes its first
   * change.
   */
  @Override
  public long revision() {
    return txn.hasChanges() ? txn.revision() + 1 : txn.revision();
  }

  @Override
  public long compactRevision() {
    return txn.compactRevision();
  }

  @Override
  public @Nullable KeyValue get(ByteString key, boolean withValue) {
    return txn.get(key, withValue);
  }

  @Override
  public long valueBytes(ByteString key) {
    return txn.valueBytes(key);
  }

  @Override
  public long deletionRevision(ByteString key) {
    return txn.deletionRevision(key);
  }

  @Override
  public void forEach(KeyRange range, boolean withValues, Predicate<KeyValue> visitor) {
    txn.forEach(range, withValues, visitor);
  }
}
