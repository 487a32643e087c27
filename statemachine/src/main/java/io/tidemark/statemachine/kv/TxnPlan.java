package io.tidemark.statemachine.kv;

import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * A transaction whose branches, including nested ones, have all been selected. The counterpart of
 * the path that etcd's {@code compareToPath} computes.
 *
 * <p>All compares are evaluated against the state before the transaction, so the plan is complete
 * before the first step runs and no step can change it.
 *
 * @param succeeded whether this transaction's compares succeeded
 * @param steps the operations of the selected branch, in execution order
 */
public record TxnPlan(boolean succeeded, List<Step> steps) {
  public TxnPlan {
    steps = List.copyOf(steps);
  }

  /**
   * Evaluates the compares and selects the branches.
   *
   * @param request a validated request, which has no unset operation
   * @param before the state before the transaction
   * @param onCompared receives each key that a compare reads, and may throw to abort
   */
  public static TxnPlan of(TxnRequest request, KvView before, Consumer<KeyValue> onCompared) {
    return of(request, new CompareEvaluator(request, before, onCompared));
  }

  private static TxnPlan of(TxnRequest request, CompareEvaluator compares) {
    boolean succeeded = compares.evaluateAll(request.getCompareList());
    List<RequestOp> branch = succeeded ? request.getSuccessList() : request.getFailureList();
    List<Step> steps = new ArrayList<>(branch.size());
    for (RequestOp operation : branch) {
      steps.add(toStep(operation, compares));
    }
    return new TxnPlan(succeeded, steps);
  }

  private static Step toStep(RequestOp operation, CompareEvaluator compares) {
    return switch (operation.getRequestCase()) {
      case REQUEST_RANGE -> new Step.Range(operation.getRequestRange());
      case REQUEST_PUT -> new Step.Put(operation.getRequestPut());
      case REQUEST_DELETE_RANGE -> new Step.DeleteRange(operation.getRequestDeleteRange());
      case REQUEST_TXN -> new Step.Nested(of(operation.getRequestTxn(), compares));
      case REQUEST_NOT_SET ->
          throw new IllegalArgumentException("operation without a request passed validation");
    };
  }

  /** One operation of the selected branch. */
  public sealed interface Step {

    /** Reads a range. */
    record Range(RangeRequest request) implements Step {}

    /** Puts a key. */
    record Put(PutRequest request) implements Step {}

    /** Deletes a range. */
    record DeleteRange(DeleteRangeRequest request) implements Step {}

    /** Executes the selected branch of a nested transaction. */
    record Nested(TxnPlan plan) implements Step {}
  }
}
