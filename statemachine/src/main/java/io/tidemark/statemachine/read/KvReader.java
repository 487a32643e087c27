package io.tidemark.statemachine.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.kv.KvView;
import io.tidemark.statemachine.kv.RangeEvaluator;
import io.tidemark.statemachine.kv.ReadOnlyTxnExecutor;
import io.tidemark.statemachine.kv.ResponseEncoder;
import io.tidemark.statemachine.kv.TxnPlan;

/**
 * Ranges and read-only transactions on a pinned view.
 *
 * <p>Whether the view is fresh enough for a linearizable read is the caller's affair. Requests must
 * have passed the request checks. Thread: the one that holds the view; blocks on disk.
 */
public final class KvReader {
  private KvReader() {}

  /** The store's query for a range request. */
  public static RangeQuery toQuery(RangeRequest request) {
    return RangeEvaluator.toQuery(request);
  }

  /**
   * The pairs that a range asks for.
   *
   * @throws RevisionException if its revision is compacted or in the future
   */
  public static RangeResult range(ReadView view, RangeRequest request) {
    return view.range(RangeEvaluator.toQuery(request));
  }

  /**
   * The serialized RangeResponse; its header holds nothing but the view's revision.
   *
   * @throws RevisionException if its revision is compacted or in the future
   */
  public static ByteString rangeResponse(ReadView view, RangeRequest request) {
    return RangeEvaluator.execute(request, new ReadOnlyKvView(view));
  }

  /**
   * The answer of a transaction that only reads; headers hold nothing but revisions.
   *
   * @throws RevisionException if a range of the chosen branch cannot be read
   */
  public static TxnResponse readOnlyTxn(ReadView view, TxnRequest request) {
    try {
      return TxnResponse.parseFrom(readOnlyTxnResponse(view, request, new KvCounters()));
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a response of our own making is unreadable", e);
    }
  }

  /**
   * As {@link #readOnlyTxn}, serialized, and counted in {@code counters}.
   *
   * @throws RevisionException if a range of the chosen branch cannot be read
   */
  public static ByteString readOnlyTxnResponse(
      ReadView view, TxnRequest request, KvCounters counters) {
    KvView kvView = new ReadOnlyKvView(view);
    TxnPlan plan = TxnPlan.of(request, kvView);
    counters.countTxn(request, plan, /* readOnly= */ true);
    return ResponseEncoder.txn(
        view.revision(), plan.succeeded(), plan.execute(new ReadOnlyTxnExecutor(kvView)));
  }

  /** The error that tells a client why a revision cannot be read. */
  public static EtcdError toEtcdError(RevisionException exception) {
    return RangeEvaluator.toEtcdError(exception);
  }
}
