package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.ResponseOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.read.EarlierWrites;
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
   * Executes a range, and returns its {@code RangeResponse} without the header.
   *
   * @throws RevisionException if the revision is compacted or in the future
   */
  public static KvResponse range(ReadView view, RangeRequest request) {
    return KvResponse.ofRange(view, RangeEvaluator.toQuery(request), EarlierWrites.NONE);
  }

  /**
   * Executes a range and returns the serialized {@code RangeResponse}, whose header contains only
   * the view's revision.
   *
   * @throws RevisionException if the revision is compacted or in the future
   */
  public static ByteString rangeResponse(ReadView view, RangeRequest request) {
    return ResponseEncoder.headerOnly(view.revision()).concat(range(view, request).readAll(view));
  }

  /**
   * Executes a read-only transaction, updates {@code counters} and returns its {@code TxnResponse}
   * without the header. The inner headers contain only revisions.
   *
   * @throws CancellationException if {@code cancelled} is true before a compare or a range
   * @throws RevisionException if a range in the selected branch has a compacted or future revision
   */
  public static KvResponse readOnlyTxn(
      ReadView view, TxnRequest request, KvCounters counters, BooleanSupplier cancelled) {
    ReadOnlyKvView kvView = new ReadOnlyKvView(view, cancelled);
    TxnPlan plan = TxnPlan.of(request, kvView, kv -> kvView.checkedView());
    KvResponse response = execute(plan, kvView);
    counters.countTxn(
        request, plan, /* readOnly= */ true); // not before, because it may be repeated
    return response;
  }

  /** A range at an unreadable revision simply throws, because there is nothing to roll back. */
  private static KvResponse execute(TxnPlan plan, ReadOnlyKvView view) {
    KvResponse response = new KvResponse().add(ResponseEncoder.succeeded(plan.succeeded()));
    for (TxnPlan.Step step : plan.steps()) {
      if (step instanceof TxnPlan.Step.Nested nested) {
        response.addOperation(
            ResponseOp.RESPONSE_TXN_FIELD_NUMBER,
            ResponseEncoder.EMPTY_HEADER,
            execute(nested.plan(), view));
      } else if (step instanceof TxnPlan.Step.Range range) {
        RevisionException error = RangeEvaluator.checkRevisionInTxn(range.request(), view);
        if (error != null) {
          throw error;
        }
        response.addOperation(
            ResponseOp.RESPONSE_RANGE_FIELD_NUMBER,
            ResponseEncoder.headerOnly(view.revision()),
            range(view.checkedView(), range.request()));
      } else {
        throw new IllegalArgumentException("write in a read-only transaction");
      }
    }
    return response;
  }
}
