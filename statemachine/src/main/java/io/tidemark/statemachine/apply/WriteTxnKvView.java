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

/** The keys as the running command of an entry sees them. Thread: apply. */
final class WriteTxnKvView implements KvView {
  private final WriteTxn txn;
  private final long maxResponseBytes;

  /**
   * @param maxResponseBytes larger ranges throw
   */
  WriteTxnKvView(WriteTxn txn, long maxResponseBytes) {
    this.txn = txn;
    this.maxResponseBytes = maxResponseBytes;
  }

  /** The revision the running command makes, as soon as it has changed something. */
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
    // Sorting holds the rows as they were read, and a large one can take twice its size.
    return txn.range(query, query.isInKeyOrder() ? maxResponseBytes : maxResponseBytes / 2);
  }

  @Override
  public void forEach(KeyRange range, Predicate<KeyValue> visitor) {
    txn.forEach(range, 0, visitor);
  }
}
