package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.statemachine.kv.KvView;
import io.tidemark.statemachine.kv.RangeEvaluator;
import io.tidemark.statemachine.kv.ResponseEncoder;
import io.tidemark.statemachine.kv.TxnPlan;
import io.tidemark.statemachine.lease.LeaseTxn;
import java.util.ArrayList;
import java.util.List;

/**
 * Carries out operations that have passed every check, and gives each one's serialized ResponseOp.
 * Thread: apply.
 */
final class KvApplier implements TxnPlan.Step.Visitor<ByteString> {
  private final WriteTxn batch;
  private final KvView keys;
  private final LeaseTxn leases;

  KvApplier(WriteTxn batch, KvView keys, LeaseTxn leases) {
    this.batch = batch;
    this.keys = keys;
    this.leases = leases;
  }

  @Override
  public ByteString range(RangeRequest request) {
    return ResponseEncoder.rangeOp(RangeEvaluator.answer(request, keys));
  }

  @Override
  public ByteString put(PutRequest request) {
    return ResponseEncoder.putOp(putResponse(request));
  }

  @Override
  public ByteString deleteRange(DeleteRangeRequest request) {
    return ResponseEncoder.deleteRangeOp(deleteRangeResponse(request));
  }

  @Override
  public ByteString nested(TxnPlan plan) {
    return ResponseEncoder.txnOp(ResponseEncoder.nestedTxn(plan.succeeded(), plan.run(this)));
  }

  /** Puts, and gives the serialized PutResponse. */
  ByteString putResponse(PutRequest request) {
    ByteString value = request.getValue();
    long lease = request.getLease();
    if (request.getIgnoreValue() || request.getIgnoreLease()) {
      KeyValue kept = batch.get(request.getKey());
      if (kept == null) {
        throw new IllegalStateException("a put that keeps a missing key passed the checks");
      }
      value = request.getIgnoreValue() ? kept.getValue() : value;
      lease = request.getIgnoreLease() ? kept.getLease() : lease;
    }
    KeyValue previous = batch.put(request.getKey(), value, lease);
    leases.moved(request.getKey(), previous == null ? 0 : previous.getLease(), lease);
    return ResponseEncoder.put(keys.revision(), request.getPrevKv() ? previous : null);
  }

  /** Deletes, and gives the serialized DeleteRangeResponse. */
  ByteString deleteRangeResponse(DeleteRangeRequest request) {
    KeyRange range = new KeyRange(request.getKey(), request.getRangeEnd());
    List<KeyValue> previous = new ArrayList<>();
    if (request.getPrevKv()) {
      keys.forEach(range, previous::add);
    }
    int deleted = batch.deleteRange(range, pair -> leases.moved(pair.getKey(), pair.getLease(), 0));
    return ResponseEncoder.deleteRange(keys.revision(), deleted, previous);
  }
}
