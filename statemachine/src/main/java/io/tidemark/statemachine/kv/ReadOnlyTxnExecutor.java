package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.mvcc.model.RevisionException;

/**
 * Executes the steps of a read-only transaction and returns the serialized {@code ResponseOp} of
 * each. A range at an unreadable revision throws {@link RevisionException}; no prior validation is
 * needed because there are no writes to roll back.
 */
record ReadOnlyTxnExecutor(KvView view) implements TxnPlan.Step.Visitor<ByteString> {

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
    throw new IllegalArgumentException("put in a read-only transaction");
  }

  @Override
  public ByteString deleteRange(DeleteRangeRequest request) {
    throw new IllegalArgumentException("delete in a read-only transaction");
  }
}
