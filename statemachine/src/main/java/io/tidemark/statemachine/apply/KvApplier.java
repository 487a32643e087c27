package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.kv.ApplyBudget;
import io.tidemark.statemachine.kv.KvView;
import io.tidemark.statemachine.kv.RangeEvaluator;
import io.tidemark.statemachine.kv.ResponseEncoder;
import io.tidemark.statemachine.kv.TxnPlan;
import io.tidemark.statemachine.kv.WriteResponse;
import io.tidemark.statemachine.lease.LeaseTxn;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Executes validated KV operations and returns the serialized {@code ResponseOp} of each. It reads
 * only single keys for them, and leaves all others to {@link WriteResponse}. Confined to the apply
 * thread. Compare etcd's {@code applierV3backend}.
 */
final class KvApplier {
  private final WriteTxn txn;
  private final KvView kvView;
  private final LeaseTxn leases;
  private final ApplyBudget budget;

  /** Whether the running command's response has all its key-values so far. */
  private boolean complete = true;

  /** The transaction that is being executed, if any. */
  private @Nullable TxnPlan running;

  /**
   * The keys that the running transaction puts. Computed lazily, because only a large range
   * deletion needs them.
   */
  private @Nullable SortedSet<ByteString> putKeys;

  KvApplier(WriteTxn txn, KvView kvView, LeaseTxn leases, ApplyBudget budget) {
    this.budget = budget;
    this.txn = txn;
    this.kvView = kvView;
    this.leases = leases;
  }

  /** Ends a command, with the response that this applier has returned for it. */
  CommandResult finish(ByteString response) {
    CommandResult result = new CommandResult.Success(response, kvView.revision(), complete);
    complete = true;
    return result;
  }

  /** Returns whether the response gets a key's latest version now. */
  private boolean includes(ByteString key) {
    complete = complete && budget.tryReserveResponse((long) key.size() + txn.valueBytes(key));
    return complete;
  }

  private @Nullable KeyValue readPrevious(ByteString key) {
    return includes(key) ? txn.get(key, true) : null;
  }

  /** Executes a transaction and returns the serialized ResponseOp of each step. */
  List<ByteString> execute(TxnPlan plan) {
    running = plan;
    List<ByteString> responses = executeSteps(plan);
    running = null;
    putKeys = null;
    return responses;
  }

  private List<ByteString> executeSteps(TxnPlan plan) {
    List<ByteString> responses = new ArrayList<>(plan.steps().size());
    for (TxnPlan.Step step : plan.steps()) {
      responses.add(
          switch (step) {
            case TxnPlan.Step.Range(RangeRequest request) ->
                ResponseEncoder.rangeOp(range(request));
            case TxnPlan.Step.Put(PutRequest request) -> ResponseEncoder.putOp(applyPut(request));
            case TxnPlan.Step.DeleteRange(DeleteRangeRequest request) ->
                ResponseEncoder.deleteRangeOp(applyDeleteRange(request));
            case TxnPlan.Step.Nested(TxnPlan nested) ->
                ResponseEncoder.txnOp(
                    ResponseEncoder.nestedTxn(nested.succeeded(), executeSteps(nested)));
          });
    }
    return responses;
  }

  private ByteString range(RangeRequest request) {
    RangeQuery query = RangeEvaluator.toQuery(request);
    complete &= query.range().isSingle() && query.revision() == 0;
    RangeResult result = includes(request.getKey()) ? txn.range(query) : RangeResult.EMPTY;
    return ResponseEncoder.range(kvView.revision(), result);
  }

  /** Executes a put and returns the serialized {@code PutResponse}. */
  ByteString applyPut(PutRequest request) {
    ByteString value = request.getValue();
    long lease = request.getLease();
    if (request.getIgnoreValue() || request.getIgnoreLease()) {
      KeyValue existing = txn.get(request.getKey(), request.getIgnoreValue());
      if (existing == null) {
        throw new IllegalStateException(
            "put with ignore_value or ignore_lease passed validation, but the key does not"
                + " exist");
      }
      value = request.getIgnoreValue() ? existing.getValue() : value;
      lease = request.getIgnoreLease() ? existing.getLease() : lease;
    }
    KeyValue prevKv = request.getPrevKv() ? readPrevious(request.getKey()) : null;
    KeyValue previous = txn.put(request.getKey(), value, lease);
    leases.reattachKey(request.getKey(), previous == null ? 0 : previous.getLease(), lease);
    return ResponseEncoder.put(kvView.revision(), prevKv);
  }

  /** Executes a range deletion and returns the serialized {@code DeleteRangeResponse}. */
  ByteString applyDeleteRange(DeleteRangeRequest request) {
    KeyRange range = new KeyRange(request.getKey(), request.getRangeEnd());
    KeyValue previous = request.getPrevKv() && range.isSingle() ? readPrevious(range.key()) : null;
    int deleted =
        txn.deleteRange(
            range,
            this::isPutByRunningTxn,
            kv -> {
              leases.reattachKey(kv.getKey(), kv.getLease(), 0);
              budget.count(1, kv.getKey().size());
            });
    complete &= !request.getPrevKv() || range.isSingle() || deleted == 0;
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
