package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.statemachine.kv.ApplyBudget;
import io.tidemark.statemachine.kv.KvView;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A {@link KvView} of an entry's write transaction, including its uncommitted writes. Confined to
 * the apply thread.
 *
 * @param maxResponseBytes a range read throws if its result is larger
 * @param budget records the reads of several keys
 */
record WriteTxnKvView(WriteTxn txn, long maxResponseBytes, ApplyBudget budget) implements KvView {
  private static final int HEAP_LEVELS_PER_UNIT = 8;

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
  public long valueBytes(ByteString key) {
    return txn.valueBytes(key);
  }

  @Override
  public RangeResult range(RangeQuery query) {
    // Halve the limit for sorted ranges: sorting buffers the rows as read, and a large row can
    // occupy twice its size.
    long maxBytes = query.isInKeyOrder() ? maxResponseBytes : maxResponseBytes / 2;
    try {
      RangeResult result = txn.range(query, maxBytes);
      if (!query.range().isSingle()) {
        budget.recordScan(
            query.requiresFullScan() ? result.count() : result.size(), result.kvs().size());
      }
      if (!query.isInKeyOrder()
          && (query.order() != SortOrder.NONE || query.limit() == 0 || !query.bounds().isUnset())) {
        // Each key may pass through a heap of the result's size.
        int heapLevels = Integer.SIZE - Integer.numberOfLeadingZeros(result.size() / 2);
        budget.addWork(result.count() * heapLevels / HEAP_LEVELS_PER_UNIT);
      }
      return result;
    } catch (ResponseTooLargeException e) {
      budget.recordScan(0, maxBytes);
      throw e;
    }
  }

  @Override
  public void forEach(KeyRange range, Predicate<KeyValue> visitor) {
    txn.forEach(
        range,
        0,
        kv -> {
          if (!range.isSingle()) {
            budget.recordScan(1, kv.getValue().size());
          }
          return visitor.test(kv);
        });
  }
}
