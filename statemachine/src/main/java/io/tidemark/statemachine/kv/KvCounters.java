package io.tidemark.statemachine.kv;

import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts store operations in the same way as etcd's {@code etcd_mvcc_*_total} metrics: a compare
 * counts as a range, as does reading the previous key-value pair, and any request with more than
 * one operation counts as a transaction. The counters never affect apply. Thread-safe.
 */
public final class KvCounters {
  private final LongAdder ranges = new LongAdder();
  private final LongAdder puts = new LongAdder();
  private final LongAdder deletes = new LongAdder();
  private final LongAdder txns = new LongAdder();
  private final LongAdder putBytes = new LongAdder();

  public void countRange() {
    ranges.increment();
  }

  public void countPut(PutRequest request) {
    countTransaction(count(request));
  }

  public void countDeleteRange(DeleteRangeRequest request) {
    countTransaction(count(request));
  }

  /** Counts the deletion of a lease's keys. */
  public void countDeletes(int keys) {
    deletes.add(keys);
    countTransaction(keys);
  }

  /** Counts the compares of a Txn and the operations of the executed branch. */
  public void countTxn(TxnRequest request, TxnPlan plan, boolean readOnly) {
    int compares = countCompares(request, plan);
    ranges.add(compares);
    int steps = count(plan);
    if (readOnly) {
      countTransaction(compares + steps);
    } else { // etcd evaluates the compares in a separate transaction
      countTransaction(compares);
      countTransaction(steps);
    }
  }

  public long ranges() {
    return ranges.sum();
  }

  public long puts() {
    return puts.sum();
  }

  public long deletes() {
    return deletes.sum();
  }

  public long txns() {
    return txns.sum();
  }

  /** Returns the total size of the keys and values in put requests. */
  public long putBytes() {
    return putBytes.sum();
  }

  private void countTransaction(int operationCount) {
    if (operationCount > 1) {
      txns.increment();
    }
  }

  private static int countCompares(TxnRequest request, TxnPlan plan) {
    int count = request.getCompareCount();
    List<RequestOp> branch = plan.succeeded() ? request.getSuccessList() : request.getFailureList();
    for (int i = 0; i < branch.size(); i++) {
      if (plan.steps().get(i) instanceof TxnPlan.Step.Nested nested) {
        count += countCompares(branch.get(i).getRequestTxn(), nested.plan());
      }
    }
    return count;
  }

  /** Updates the counters for the steps of a plan, and returns their number of operations. */
  private int count(TxnPlan plan) {
    int count = 0;
    for (TxnPlan.Step step : plan.steps()) {
      count +=
          switch (step) {
            case TxnPlan.Step.Range _ -> {
              ranges.increment();
              yield 1;
            }
            case TxnPlan.Step.Put(PutRequest request) -> count(request);
            case TxnPlan.Step.DeleteRange(DeleteRangeRequest request) -> count(request);
            case TxnPlan.Step.Nested(TxnPlan nested) -> count(nested);
          };
    }
    return count;
  }

  private int count(PutRequest request) {
    puts.increment();
    putBytes.add((long) request.getKey().size() + request.getValue().size());
    return countWithPrevKv(
        request.getPrevKv() || request.getIgnoreValue() || request.getIgnoreLease());
  }

  private int count(DeleteRangeRequest request) {
    deletes.increment();
    return countWithPrevKv(request.getPrevKv());
  }

  /** A put or delete that reads the previous key-value also counts as a range. */
  private int countWithPrevKv(boolean readsPrevious) {
    if (readsPrevious) {
      ranges.increment();
    }
    return readsPrevious ? 2 : 1;
  }
}
