package io.tidemark.statemachine.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Performs the checks that depend only on the request, so they have the same result on every
 * member.
 *
 * <p>Each method returns the first error in etcd's order, or null if the request is valid. The
 * checks are repeated at apply time, so that an invalid command that bypassed the API layer does no
 * harm.
 */
public final class RequestValidator {

  private RequestValidator() {}

  public static @Nullable EtcdError validateRange(RangeRequest request) {
    if (request.getKey().isEmpty()) {
      return EtcdError.EMPTY_KEY;
    }
    boolean known =
        request.getSortOrder() != RangeRequest.SortOrder.UNRECOGNIZED
            && request.getSortTarget() != RangeRequest.SortTarget.UNRECOGNIZED;
    return known ? null : EtcdError.INVALID_SORT_OPTION;
  }

  public static @Nullable EtcdError validatePut(PutRequest request) {
    if (request.getKey().isEmpty()) {
      return EtcdError.EMPTY_KEY;
    }
    if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
      return EtcdError.VALUE_PROVIDED;
    }
    if (request.getIgnoreLease() && request.getLease() != 0) {
      return EtcdError.LEASE_PROVIDED;
    }
    return null;
  }

  public static @Nullable EtcdError validateDeleteRange(DeleteRangeRequest request) {
    return request.getKey().isEmpty() ? EtcdError.EMPTY_KEY : null;
  }

  /** Validates a transaction without limiting its number of operations. */
  public static @Nullable EtcdError validateTxn(TxnRequest request) {
    return validateTxn(request, Integer.MAX_VALUE);
  }

  /** Counts the compares and the operations of both branches, including nested ones. */
  public static int countOperations(TxnRequest request) {
    return request.getCompareCount()
        + countOperations(request.getSuccessList())
        + countOperations(request.getFailureList());
  }

  private static int countOperations(List<RequestOp> branch) {
    int count = branch.size();
    for (RequestOp operation : branch) {
      count += operation.hasRequestTxn() ? countOperations(operation.getRequestTxn()) : 0;
    }
    return count;
  }

  static @Nullable EtcdError validateTxn(TxnRequest request, int maxOps) {
    EtcdError error = validateOperations(request, maxOps);
    if (error != null) {
      return error;
    }
    // Check for duplicates last, once the lists are known to be within the limit.
    return DuplicateKeyDetector.hasDuplicates(request) ? EtcdError.DUPLICATE_KEY : null;
  }

  private static @Nullable EtcdError validateOperations(TxnRequest request, int maxOps) {
    int longest =
        Math.max(
            request.getCompareCount(),
            Math.max(request.getSuccessCount(), request.getFailureCount()));
    if (longest > maxOps) {
      return EtcdError.TOO_MANY_OPS;
    }
    for (Compare compare : request.getCompareList()) {
      if (compare.getKey().isEmpty()) {
        return EtcdError.EMPTY_KEY;
      }
    }
    EtcdError error = validateBranch(request.getSuccessList(), maxOps - longest);
    return error != null ? error : validateBranch(request.getFailureList(), maxOps - longest);
  }

  private static @Nullable EtcdError validateBranch(List<RequestOp> branch, int maxNestedOps) {
    for (RequestOp operation : branch) {
      EtcdError error = validateOperation(operation, maxNestedOps);
      if (error != null) {
        return error;
      }
    }
    return null;
  }

  private static @Nullable EtcdError validateOperation(RequestOp operation, int maxNestedOps) {
    return switch (operation.getRequestCase()) {
      case REQUEST_RANGE -> validateRange(operation.getRequestRange());
      case REQUEST_PUT -> validatePut(operation.getRequestPut());
      case REQUEST_DELETE_RANGE -> validateDeleteRange(operation.getRequestDeleteRange());
      case REQUEST_TXN -> validateOperations(operation.getRequestTxn(), maxNestedOps);
      case REQUEST_NOT_SET -> EtcdError.KEY_NOT_FOUND;
    };
  }
}
