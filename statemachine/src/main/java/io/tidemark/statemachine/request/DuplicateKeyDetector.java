package io.tidemark.statemachine.request;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import java.util.List;
import java.util.TreeSet;

/**
 * Detects keys that one branch of a transaction would put twice, or both put and delete. The
 * counterpart of etcd's {@code checkIntervals}.
 *
 * <p>The result depends on the processing order, which is etcd's: first the deletes of a level,
 * then its nested transactions in order, then its puts. A nested put therefore conflicts with
 * deletes of the enclosing level and of earlier nested transactions, but not of later ones. The two
 * branches of a nested transaction are mutually exclusive and may put the same key.
 */
final class DuplicateKeyDetector {

  private DuplicateKeyDetector() {}

  static boolean hasDuplicates(TxnRequest request) {
    return hasDuplicates(request.getSuccessList()) || hasDuplicates(request.getFailureList());
  }

  private static boolean hasDuplicates(List<RequestOp> branch) {
    for (RequestOp operation : branch) {
      if (operation.hasRequestPut() || operation.hasRequestTxn()) {
        return new Branch().addAndCheckConflict(branch);
      }
    }
    return false;
  }

  /** The keys that one branch puts and deletes, including its nested transactions. */
  private static final class Branch {
    private final TreeSet<ByteString> puts = new TreeSet<>(KeyComparator::compare);
    private final KeyRangeSet deletes = new KeyRangeSet();

    /** Adds the operations to this branch and returns true if a key is written twice. */
    boolean addAndCheckConflict(List<RequestOp> operations) {
      for (RequestOp operation : operations) {
        if (operation.hasRequestDeleteRange()) {
          addDelete(operation.getRequestDeleteRange());
        }
      }
      for (RequestOp operation : operations) {
        if (operation.hasRequestTxn() && addNestedAndCheckConflict(operation.getRequestTxn())) {
          return true;
        }
      }
      for (RequestOp operation : operations) {
        if (operation.hasRequestPut()) {
          ByteString key = operation.getRequestPut().getKey();
          if (deletes.contains(key) || !puts.add(key)) {
            return true;
          }
        }
      }
      return false;
    }

    /**
     * Adds a delete. As in etcd, an open end (a single zero byte) is treated as a literal key,
     * which makes the interval empty, so an open-ended delete may overlap a put.
     */
    private void addDelete(DeleteRangeRequest request) {
      KeyRange range = new KeyRange(request.getKey(), request.getRangeEnd());
      if (!range.isUnbounded()) {
        deletes.add(range);
      }
    }

    private boolean addNestedAndCheckConflict(TxnRequest request) {
      Branch success = new Branch();
      Branch failure = new Branch();
      if (success.addAndCheckConflict(request.getSuccessList())
          || failure.addAndCheckConflict(request.getFailureList())) {
        return true;
      }
      if (conflictsWith(success) || conflictsWith(failure)) {
        return true;
      }
      puts.addAll(success.puts);
      puts.addAll(failure.puts);
      deletes.addAll(success.deletes);
      deletes.addAll(failure.deletes);
      return false;
    }

    private boolean conflictsWith(Branch nested) {
      for (ByteString key : nested.puts) {
        if (puts.contains(key) || deletes.contains(key)) {
          return true;
        }
      }
      return false;
    }
  }
}
