package io.tidemark.statemachine.request;

import com.google.protobuf.MessageLite;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The edge's checks of a request, before it reads or proposes anything.
 *
 * <p>Each method gives the error to answer with, or null if the request may go on. The first fault
 * in etcd's order wins: what is wrong with the request itself, and then its size, which only a
 * request that goes to the log has. Immutable; any thread; never blocks.
 */
public final class AdmissionValidator {
  private final RequestLimits limits;

  public AdmissionValidator(RequestLimits limits) {
    this.limits = limits;
  }

  /** The error of a put, or null. */
  public @Nullable EtcdError validatePut(PutRequest request) {
    EtcdError error = RequestValidator.validatePut(request);
    return error != null ? error : validateSize(request);
  }

  /** The error of a delete, or null. */
  public @Nullable EtcdError validateDeleteRange(DeleteRangeRequest request) {
    EtcdError error = RequestValidator.validateDeleteRange(request);
    return error != null ? error : validateSize(request);
  }

  /** The error of a transaction, or null. A read-only one has no size limit: no log sees it. */
  public @Nullable EtcdError validateTxn(TxnRequest request) {
    EtcdError error = RequestValidator.validateTxn(request, limits.maxTxnOps());
    if (error != null) {
      return error;
    }
    return isReadOnly(request) ? null : validateSize(request);
  }

  /** The error of a range, or null. */
  public @Nullable EtcdError validateRange(RangeRequest request) {
    return RequestValidator.validateRange(request);
  }

  /** The error of a compaction, or null. Its revision is judged when it is applied. */
  public @Nullable EtcdError validateCompact(CompactionRequest request) {
    return validateSize(request);
  }

  /**
   * Why a range cannot be streamed, as the text of an Unimplemented status, or null if it can.
   *
   * <p>The rule is etcd's: no revision filters, and no sort order except ascending by key. A sort
   * target without a sort order is allowed.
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

  /** Whether both branches hold nothing but ranges, so that the log need not see it. */
  public boolean isReadOnly(TxnRequest request) {
    return allOperationsMatch(request, RequestOp::hasRequestRange);
  }

  /**
   * Whether both branches hold nothing but serializable ranges, so that no quorum need be asked. A
   * transaction without operations counts, whatever it compares, as in etcd.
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
