package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.statemachine.kv.KvView;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A {@link KvView} of an entry's write transaction, including its uncommitted writes. Confined to
 * the apply thread.
 */
final class WriteTxnKvView implements KvView {
  private final WriteTxn txn;
  private final long maxResponseBytes;

  /** Creates a view whose range reads throw if the result exceeds {@code maxResponseBytes}. */
  WriteTxnKvView(WriteTxn txn, long maxResponseBytes) {
    this.txn = txn;
    this.maxResponseBytes = maxResponseBytes;
  }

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
  public @Nullable KeyValue get(ByteString key) {
    return txn.get(key);
  }

  @Override
  public RangeResult range(RangeQuery query) {
    // Halve the limit for sorted ranges: sorting buffers the rows as read, and a large row can
    // occupy twice its size.
    return txn.range(query, query.isInKeyOrder() ? maxResponseBytes : maxResponseBytes / 2);
  }

  @Override
  public void forEach(KeyRange range, Predicate<KeyValue> visitor) {
    txn.forEach(range, 0, visitor);
  }
}
