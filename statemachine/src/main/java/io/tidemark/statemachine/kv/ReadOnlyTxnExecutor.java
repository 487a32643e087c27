package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.mvcc.model.RevisionException;

/**
 * Runs the steps of a plan that only reads; each gives its serialized ResponseOp. A range at a
 * revision that cannot be read throws {@link RevisionException}: nothing was written that would
 * have to be taken back.
 */
public final class ReadOnlyTxnExecutor implements TxnPlan.Step.Visitor<ByteString> {
  private final KvView view;

  public ReadOnlyTxnExecutor(KvView view) {
    this.view = view;
  }

  @Override
  public ByteString range(RangeRequest request) {
    RevisionException error = RangeEvaluator.checkRevisionInTxn(request, view);
    if (error != null) {
      throw error;
    }
    return ResponseEncoder.rangeOp(RangeEvaluator.execute(request, view));
  }

  @Override
  public ByteString nested(TxnPlan plan) {
    return ResponseEncoder.txnOp(ResponseEncoder.nestedTxn(plan.succeeded(), plan.execute(this)));
  }

  @Override
  public ByteString put(PutRequest request) {
    throw new IllegalArgumentException("a put in a transaction that only reads");
  }

  @Override
  public ByteString deleteRange(DeleteRangeRequest request) {
    throw new IllegalArgumentException("a delete in a transaction that only reads");
  }
}
