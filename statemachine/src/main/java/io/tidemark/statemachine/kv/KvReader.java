package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.RevisionException;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;

/**
 * Executes ranges and read-only transactions on an immutable snapshot of the store (a {@link
 * ReadView}).
 *
 * <p>Requests must already be validated. For a linearizable read, the caller must complete
 * ReadIndex before taking the view. Must be called on the thread that owns the view; blocks on disk
 * I/O.
 */
public final class KvReader {
  private KvReader() {}

  /**
   * Executes a range.
   *
   * @throws RevisionException if the revision is compacted or in the future
   */
  public static RangeResult range(ReadView view, RangeRequest request) {
    return view.range(RangeEvaluator.toQuery(request));
  }

  /** Returns whether a range may read all its keys, whatever its limit. */
  public static boolean requiresFullScan(RangeRequest request) {
    return RangeEvaluator.toQuery(request).requiresFullScan();
  }

  /** Returns whether a {@link RangeChunkIterator} can read the range in bounded memory. */
  public static boolean canReadInChunks(RangeRequest request) {
    return RangeEvaluator.toQuery(request).isInKeyOrder();
  }

  /**
   * Executes a range and returns the serialized {@code RangeResponse}, whose header contains only
   * the view's revision.
   *
   * @throws RevisionException if the revision is compacted or in the future
   */
  public static ByteString rangeResponse(ReadView view, RangeRequest request) {
    return RangeEvaluator.execute(request, new ReadOnlyKvView(view, () -> false));
  }

  /**
   * Executes a read-only transaction, updates {@code counters} and returns the serialized {@code
   * TxnResponse}, whose headers contain only revisions.
   *
   * @throws CancellationException if {@code cancelled} is true before a compare or a range
   * @throws RevisionException if a range in the selected branch has a compacted or future revision
   */
  public static ByteString readOnlyTxnResponse(
      ReadView view, TxnRequest request, KvCounters counters, BooleanSupplier cancelled) {
    KvView kvView = new ReadOnlyKvView(view, cancelled);
    TxnPlan plan = TxnPlan.of(request, kvView);
    counters.countTxn(request, plan, /* readOnly= */ true);
    return ResponseEncoder.txn(
        view.revision(), plan.succeeded(), plan.execute(new ReadOnlyTxnExecutor(kvView)));
  }
}
