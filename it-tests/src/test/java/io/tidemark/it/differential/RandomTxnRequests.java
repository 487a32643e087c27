package io.tidemark.it.differential;

import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.Compare.CompareResult;
import io.tidemark.api.etcdserverpb.Compare.CompareTarget;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import java.util.stream.Stream;

/** Generates random transactions, nested up to three levels deep. */
final class RandomTxnRequests {
  private static final int MAX_DEPTH = 3;
  private static final int UNKNOWN_ENUM_VALUE = 9;

  private final GeneratorState state;
  private final RandomKvRequests kv;

  RandomTxnRequests(GeneratorState state, RandomKvRequests kv) {
    this.state = state;
    this.kv = kv;
  }

  TxnRequest txn() {
    boolean readOnly = state.chancePercent(20);
    TxnRequest txn = txn(1, readOnly);
    return hasOpenEndedDelete(txn) ? withoutIgnoreFlags(txn) : txn;
  }

  private TxnRequest txn(int depth, boolean readOnly) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    int compares = randomLength();
    for (int i = 0; i < compares; i++) {
      txn.addCompare(compare());
    }
    int success = randomLength();
    for (int i = 0; i < success; i++) {
      txn.addSuccess(operation(depth, readOnly));
    }
    int failure = randomLength();
    for (int i = 0; i < failure; i++) {
      txn.addFailure(operation(depth, readOnly));
    }
    return txn.build();
  }

  private int randomLength() {
    return state.chancePercent(2) ? DifferentialRun.MAX_TXN_OPS + 1 : state.nextInt(4);
  }

  private RequestOp operation(int depth, boolean readOnly) {
    RequestOp.Builder operation = RequestOp.newBuilder();
    if (readOnly || state.chancePercent(35)) {
      return operation.setRequestRange(range()).build();
    }
    if (depth < MAX_DEPTH && state.chancePercent(30)) {
      return operation.setRequestTxn(txn(depth + 1, false)).build();
    }
    if (state.chancePercent(70)) {
      return operation.setRequestPut(kv.put()).build();
    }
    return state.chancePercent(1)
        ? operation.build()
        : operation.setRequestDeleteRange(kv.deleteRange()).build();
  }

  /**
   * Returns a Range request that usually has a readable revision; otherwise few transactions would
   * succeed.
   */
  private RangeRequest range() {
    RangeRequest range = kv.range();
    return state.chancePercent(80) && range.getRevision() != 0
        ? range.toBuilder().setRevision(state.readableRevision()).build()
        : range;
  }

  /**
   * Returns a comparison whose operand is absent or matches its target. A mismatched operand
   * crashes etcd.
   */
  private Compare compare() {
    CompareTarget target = CompareTarget.forNumber(state.nextInt(CompareTarget.LEASE_VALUE + 1));
    CompareResult result =
        CompareResult.forNumber(state.nextInt(CompareResult.NOT_EQUAL_VALUE + 1));
    Compare.Builder compare =
        Compare.newBuilder().setKey(state.key()).setTarget(target).setResult(result);
    if (state.chancePercent(25)) {
      compare.setRangeEnd(state.rangeEnd());
    }
    if (state.chancePercent(1)) {
      compare.setResultValue(UNKNOWN_ENUM_VALUE);
    }
    if (state.chancePercent(1)) {
      return compare.setTargetValue(UNKNOWN_ENUM_VALUE).build();
    }
    if (state.chancePercent(10)) {
      return compare.build();
    }
    return switch (target) {
      case VERSION -> compare.setVersion(state.nextInt(4)).build();
      case CREATE -> compare.setCreateRevision(revision()).build();
      case MOD -> compare.setModRevision(revision()).build();
      case VALUE -> compare.setValue(state.value()).build();
      case LEASE -> compare.setLease(state.chancePercent(50) ? 0 : state.lease()).build();
      case UNRECOGNIZED -> throw new AssertionError(target);
    };
  }

  private long revision() {
    return state.chancePercent(25) ? 0 : state.revision();
  }

  /** Returns whether any branch, at any depth, deletes all keys from some key onward. */
  static boolean hasOpenEndedDelete(TxnRequest txn) {
    return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
        .anyMatch(op ->
            op.getRequestDeleteRange().getRangeEnd().equals(GeneratorState.OPEN_END)
                || (op.hasRequestTxn() && hasOpenEndedDelete(op.getRequestTxn())));
  }

  /**
   * Clears ignore_value and ignore_lease: etcd crashes if an open-ended delete of the same
   * transaction has removed the key.
   */
  private static TxnRequest withoutIgnoreFlags(TxnRequest txn) {
    TxnRequest.Builder changed = txn.toBuilder();
    changed.getSuccessBuilderList().forEach(RandomTxnRequests::clearIgnoreFlags);
    changed.getFailureBuilderList().forEach(RandomTxnRequests::clearIgnoreFlags);
    return changed.build();
  }

  private static void clearIgnoreFlags(RequestOp.Builder operation) {
    if (operation.hasRequestPut()) {
      PutRequest.Builder put = operation.getRequestPutBuilder();
      put.clearIgnoreValue().clearIgnoreLease();
    } else if (operation.hasRequestTxn()) {
      operation.setRequestTxn(withoutIgnoreFlags(operation.getRequestTxn()));
    }
  }
}
