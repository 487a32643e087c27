package io.tidemark.statemachine.kv;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.mvcc.model.CompactedException;
import io.tidemark.mvcc.model.FutureRevisionException;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RevisionBounds;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.mvcc.model.SortTarget;
import org.jspecify.annotations.Nullable;

/** Translates range requests into store queries. */
public final class RangeEvaluator {
  private RangeEvaluator() {}

  /**
   * Converts a request to a store query.
   *
   * @param request a validated request, whose sort options are recognized
   */
  public static RangeQuery toQuery(RangeRequest request) {
    RevisionBounds bounds =
        new RevisionBounds(
            request.getMinModRevision(),
            request.getMaxModRevision(),
            request.getMinCreateRevision(),
            request.getMaxCreateRevision());
    return new RangeQuery(
        new KeyRange(request.getKey(), request.getRangeEnd()),
        Math.max(0, request.getRevision()),
        Math.max(0, request.getLimit()),
        toSortOrder(request.getSortOrder()),
        toSortTarget(request.getSortTarget()),
        request.getKeysOnly(),
        request.getCountOnly(),
        bounds.isUnset() ? RevisionBounds.NONE : bounds);
  }

  /**
   * Checks the revision of a range inside a transaction. Returns the error, or null if the revision
   * is readable.
   *
   * <p>Unlike in a standalone range, a negative revision is not exempt from the check: it is
   * reported as compacted if it is below the compact revision.
   *
   * @param before the state before the transaction
   */
  static @Nullable RevisionException checkRevisionInTxn(RangeRequest request, KvView before) {
    long revision = request.getRevision();
    if (revision == 0) {
      return null;
    }
    if (revision > before.revision()) {
      return new FutureRevisionException(revision, before.revision());
    }
    return revision < before.compactRevision()
        ? new CompactedException(revision, before.compactRevision())
        : null;
  }

  /** Maps an unreadable revision to etcd's compacted or future revision error. */
  public static EtcdError toEtcdError(RevisionException exception) {
    return exception instanceof CompactedException ? EtcdError.COMPACTED : EtcdError.FUTURE_REV;
  }

  private static SortOrder toSortOrder(RangeRequest.SortOrder order) {
    return switch (order) {
      case NONE -> SortOrder.NONE;
      case ASCEND -> SortOrder.ASCEND;
      case DESCEND -> SortOrder.DESCEND;
      case UNRECOGNIZED ->
          throw new IllegalArgumentException("unknown sort order passed validation");
    };
  }

  private static SortTarget toSortTarget(RangeRequest.SortTarget target) {
    return switch (target) {
      case KEY -> SortTarget.KEY;
      case VERSION -> SortTarget.VERSION;
      case CREATE -> SortTarget.CREATE;
      case MOD -> SortTarget.MOD;
      case VALUE -> SortTarget.VALUE;
      case UNRECOGNIZED ->
          throw new IllegalArgumentException("unknown sort target passed validation");
    };
  }
}
