package io.tidemark.statemachine.request;

import com.google.protobuf.MessageLite;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.tidemarkpb.CompareTargetExtension;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Validates requests in the API layer before they are executed or proposed, like the {@code
 * check*Request} functions in etcd's {@code v3rpc} package.
 *
 * <p>Each {@code validate} method returns the first error in etcd's order, or null if the request
 * is valid. The size limit is checked last, and only for requests that are written to the Raft log.
 * Immutable and thread-safe; never blocks.
 *
 * <p>See also etcd's {@code checkPutRequest} and {@code checkTxnRequest}.
 */
public final class AdmissionValidator {
  /** The operations and compares that one entry may have. */
  public static final int MAX_NESTED_OPERATIONS = 32_768;

  /** Bounds the tags, lengths and numbers that a guard adds to a write, besides its key. */
  private static final int MAX_GUARD_OVERHEAD_BYTES = 64;

  private final RequestLimits limits;

  public AdmissionValidator(RequestLimits limits) {
    this.limits = limits;
  }

  public @Nullable EtcdError validatePut(PutRequest request) {
    EtcdError error = RequestValidator.validatePut(request);
    return error != null ? error : validateSize(request);
  }

  public @Nullable EtcdError validateDeleteRange(DeleteRangeRequest request) {
    EtcdError error = RequestValidator.validateDeleteRange(request);
    return error != null ? error : validateSize(request);
  }

  /**
   * Validates a transaction. Read-only transactions have no size limit because they are not written
   * to the log.
   */
  public @Nullable EtcdError validateTxn(TxnRequest request) {
    // Nesting multiplies --max-txn-ops, and an operation takes a hundred times its encoded size on
    // the heap. Check this first, because the search for duplicate keys needs memory too.
    if (RequestValidator.countOperations(request) > MAX_NESTED_OPERATIONS && !isReadOnly(request)) {
      return EtcdError.TOO_MANY_OPS;
    }
    EtcdError error = RequestValidator.validateTxn(request, limits.maxTxnOps());
    if (error != null) {
      return error;
    }
    return isReadOnly(request) ? null : validateSize(withoutGuard(request));
  }

  /** Returns what the size limit applies to; see {@link CompareTargetExtension#LAST_CHANGE}. */
  private static MessageLite withoutGuard(TxnRequest request) {
    int count = request.getSuccessCount();
    if (request.getCompareCount() != 1
        || request.getCompare(0).getTargetValue() != CompareTargetExtension.LAST_CHANGE_VALUE
        || !(count == 1 || (count == 2 && request.getSuccess(0).hasRequestRange()))
        || request.getFailureCount() != 0) {
      return request;
    }
    RequestOp operation = request.getSuccess(count - 1);
    // A put with ignore_value can add a lease to a value that has no room for one.
    PutRequest put = operation.getRequestPut().toBuilder().clearLease().build();
    DeleteRangeRequest deletion = operation.getRequestDeleteRange();
    MessageLite write = operation.hasRequestPut() ? put : deletion;
    int keyBytes = (operation.hasRequestPut() ? put.getKey() : deletion.getKey()).size();
    int guardBytes = request.getSerializedSize() - write.getSerializedSize();
    return guardBytes <= count * (keyBytes + MAX_GUARD_OVERHEAD_BYTES) ? write : request;
  }

  public @Nullable EtcdError validateRange(RangeRequest request) {
    return RequestValidator.validateRange(request);
  }

  /** Validates only the request's size. The revision is checked at apply time. */
  public @Nullable EtcdError validateCompact(CompactionRequest request) {
    return validateSize(request);
  }

  /**
   * Returns the message for an Unimplemented status if the range cannot be streamed, or null if it
   * can.
   *
   * <p>As in etcd, revision filters and any sort order other than ascending by key are unsupported.
   * A sort target without a sort order is allowed.
   */
  public @Nullable String unsupportedStreamReason(RangeRequest request) {
    boolean byKey = request.getSortTarget() == RangeRequest.SortTarget.KEY;
    boolean ascending = request.getSortOrder() == RangeRequest.SortOrder.ASCEND;
    if (request.getSortOrder() != RangeRequest.SortOrder.NONE && !(byKey && ascending)) {
      return "RangeStream does not support custom sort orders";
    }
    boolean filtered =
        request.getMinModRevision() != 0
            || request.getMaxModRevision() != 0
            || request.getMinCreateRevision() != 0
            || request.getMaxCreateRevision() != 0;
    return filtered ? "RangeStream does not support revision filters" : null;
  }

  /**
   * Returns whether both branches contain only ranges, so that the transaction can bypass the Raft
   * log.
   */
  public boolean isReadOnly(TxnRequest request) {
    return allOperationsMatch(request, RequestOp::hasRequestRange);
  }

  /**
   * Returns whether both branches contain only serializable ranges, so that no ReadIndex is needed.
   * As in etcd, this includes a transaction with compares but no operations.
   */
  public boolean isSerializableRead(TxnRequest request) {
    return allOperationsMatch(
        request,
        operation -> operation.hasRequestRange() && operation.getRequestRange().getSerializable());
  }

  private static boolean allOperationsMatch(TxnRequest request, Predicate<RequestOp> predicate) {
    return allMatch(request.getSuccessList(), predicate)
        && allMatch(request.getFailureList(), predicate);
  }

  private static boolean allMatch(List<RequestOp> operations, Predicate<RequestOp> predicate) {
    for (RequestOp operation : operations) {
      if (!predicate.test(operation)) {
        return false;
      }
    }
    return true;
  }

  private @Nullable EtcdError validateSize(MessageLite request) {
    return request.getSerializedSize() > limits.maxRequestBytes()
        ? EtcdError.REQUEST_TOO_LARGE
        : null;
  }
}
