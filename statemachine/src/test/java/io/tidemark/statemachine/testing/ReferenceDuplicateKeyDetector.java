package io.tidemark.statemachine.testing;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import java.util.ArrayList;
import java.util.List;

/**
 * A brute-force reference implementation of the duplicate key check, which compares every pair of
 * writes.
 */
final class ReferenceDuplicateKeyDetector {
  private final List<ByteString> puts = new ArrayList<>();
  private final List<DeleteRangeRequest> deletes = new ArrayList<>();
  private boolean conflict;

  private ReferenceDuplicateKeyDetector() {}

  static boolean hasDuplicates(List<RequestOp> branch) {
    return of(branch).conflict;
  }

  private static ReferenceDuplicateKeyDetector of(List<RequestOp> branch) {
    ReferenceDuplicateKeyDetector found = new ReferenceDuplicateKeyDetector();
    for (RequestOp op : branch) {
      if (op.hasRequestDeleteRange()) {
        found.deletes.add(op.getRequestDeleteRange());
      }
    }
    for (RequestOp op : branch) {
      if (op.hasRequestTxn()) {
        ReferenceDuplicateKeyDetector then = of(op.getRequestTxn().getSuccessList());
        ReferenceDuplicateKeyDetector els = of(op.getRequestTxn().getFailureList());
        found.conflict |= then.conflict || els.conflict;
        List<ByteString> nested = new ArrayList<>(then.puts);
        nested.addAll(els.puts);
        nested.forEach(key -> found.conflict |= found.writes(key));
        found.puts.addAll(nested);
        found.deletes.addAll(then.deletes);
        found.deletes.addAll(els.deletes);
      }
    }
    for (RequestOp op : branch) {
      if (op.hasRequestPut()) {
        found.conflict |= found.writes(op.getRequestPut().getKey());
        found.puts.add(op.getRequestPut().getKey());
      }
    }
    return found;
  }

  private boolean writes(ByteString key) {
    return puts.contains(key) || deletes.stream().anyMatch(delete -> covers(delete, key));
  }

  /** Treats an open end (a single zero byte) as a literal key, as etcd's check does. */
  private static boolean covers(DeleteRangeRequest delete, ByteString key) {
    if (delete.getRangeEnd().isEmpty()) {
      return delete.getKey().equals(key);
    }
    return ByteString.unsignedLexicographicalComparator().compare(key, delete.getKey()) >= 0
        && ByteString.unsignedLexicographicalComparator().compare(key, delete.getRangeEnd()) < 0;
  }
}
