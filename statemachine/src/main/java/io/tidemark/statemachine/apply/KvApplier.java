package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.statemachine.kv.ApplyBudget;
import io.tidemark.statemachine.kv.KvView;
import io.tidemark.statemachine.kv.RangeEvaluator;
import io.tidemark.statemachine.kv.ResponseEncoder;
import io.tidemark.statemachine.kv.TxnPlan;
import io.tidemark.statemachine.lease.LeaseTxn;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Executes validated KV operations and returns the serialized {@code ResponseOp} of each. Confined
 * to the apply thread. Compare etcd's {@code applierV3backend}.
 */
final class KvApplier implements TxnPlan.Step.Visitor<ByteString> {
  private final WriteTxn txn;
  private final KvView kvView;
  private final LeaseTxn leases;
  private final ApplyBudget budget;
  private final boolean omitsRangeResponses;
  private boolean hasRangeResponses;

  /** The transaction that is being executed, if any. */
  private @Nullable TxnPlan running;

  /**
   * The keys that the running transaction puts. Computed lazily, because only a large range
   * deletion needs them.
   */
  private @Nullable SortedSet<ByteString> putKeys;

  /**
   * Creates the applier of one entry.
   *
   * @param omitsRangeResponses whether to leave out the responses that hold several keys
   */
  KvApplier(
      WriteTxn txn,
      KvView kvView,
      LeaseTxn leases,
      ApplyBudget budget,
      boolean omitsRangeResponses) {
    this.budget = budget;
    this.omitsRangeResponses = omitsRangeResponses;
    this.txn = txn;
    this.kvView = kvView;
    this.leases = leases;
  }

  /** Returns whether a step has asked for several keys, whether or not they were omitted. */
  boolean hasRangeResponses() {
    return hasRangeResponses;
  }

  /** Records that a step asks for keys, and returns whether its response must hold them. */
  private boolean respondsWithKeys(ByteString rangeEnd) {
    hasRangeResponses |= !rangeEnd.isEmpty();
    return rangeEnd.isEmpty() || !omitsRangeResponses;
  }

  /** Executes a transaction and returns the serialized ResponseOp of each step. */
  List<ByteString> execute(TxnPlan plan) {
    running = plan;
    List<ByteString> responses = plan.execute(this);
    running = null;
    putKeys = null;
    return responses;
  }

  @Override
  public ByteString range(RangeRequest request) {
    return ResponseEncoder.rangeOp(
        respondsWithKeys(request.getRangeEnd())
            ? RangeEvaluator.execute(request, kvView)
            : ByteString.EMPTY);
  }

  @Override
  public ByteString put(PutRequest request) {
    return ResponseEncoder.putOp(applyPut(request));
  }

  @Override
  public ByteString deleteRange(DeleteRangeRequest request) {
    return ResponseEncoder.deleteRangeOp(applyDeleteRange(request));
  }

  @Override
  public ByteString nested(TxnPlan plan) {
    return ResponseEncoder.txnOp(ResponseEncoder.nestedTxn(plan.succeeded(), plan.execute(this)));
  }

  /** Executes a put and returns the serialized {@code PutResponse}. */
  ByteString applyPut(PutRequest request) {
    ByteString value = request.getValue();
    long lease = request.getLease();
    if (request.getIgnoreValue() || request.getIgnoreLease()) {
      KeyValue existing = txn.get(request.getKey());
      if (existing == null) {
        throw new IllegalStateException(
            "put with ignore_value or ignore_lease passed validation, but the key does not"
                + " exist");
      }
      value = request.getIgnoreValue() ? existing.getValue() : value;
      lease = request.getIgnoreLease() ? existing.getLease() : lease;
    }
    KeyValue prevKv = request.getPrevKv() ? txn.peek(request.getKey()) : null;
    KeyValue previous = txn.put(request.getKey(), value, lease);
    leases.reattachKey(request.getKey(), previous == null ? 0 : previous.getLease(), lease);
    return ResponseEncoder.put(kvView.revision(), prevKv);
  }

  /** Executes a range deletion and returns the serialized {@code DeleteRangeResponse}. */
  ByteString applyDeleteRange(DeleteRangeRequest request) {
    KeyRange range = new KeyRange(request.getKey(), request.getRangeEnd());
    ResponseEncoder.PrevKvs previous = new ResponseEncoder.PrevKvs();
    boolean returnsPrevious = request.getPrevKv() && respondsWithKeys(request.getRangeEnd());
    int deleted =
        budget.counted(
            () ->
                txn.deleteRange(
                    range,
                    this::isPutByRunningTxn,
                    kv -> {
                      leases.reattachKey(kv.getKey(), kv.getLease(), 0);
                      if (returnsPrevious) {
                        previous.add(kv);
                      }
                    }));
    budget.recordScan(range.isSingle() ? 0 : deleted, 0);
    return ResponseEncoder.deleteRange(kvView.revision(), deleted, previous);
  }

  private boolean isPutByRunningTxn(ByteString key) {
    if (running == null) {
      return false;
    }
    if (putKeys == null) {
      putKeys = new TreeSet<>(KeyComparator::compare);
      collectPutKeys(running, putKeys);
    }
    return putKeys.contains(key);
  }

  private static void collectPutKeys(TxnPlan plan, Set<ByteString> keys) {
    for (TxnPlan.Step step : plan.steps()) {
      if (step instanceof TxnPlan.Step.Put put) {
        keys.add(put.request().getKey());
      } else if (step instanceof TxnPlan.Step.Nested nested) {
        collectPutKeys(nested.plan(), keys);
      }
    }
  }
}
