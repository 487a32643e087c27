package io.tidemark.server.service.kv;

import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.BackendQuota;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.read.KvReader;
import io.tidemark.statemachine.request.AdmissionValidator;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** {@code etcdserverpb.KV}. A call is first gated, then checked, then read or proposed. */
public final class KvService {
  /** Ranges of more keys than this are long reads. */
  private static final long QUICK_KEYS_MAX = 500;

  private final Authorizer guard;
  private final BackendQuota quota;
  private final AdmissionValidator checks;
  private final ReadHandler reads;
  private final WriteHandler writes;
  private final ReadExecutors lanes;
  private final ResponseHeaders headers;
  private final KvCounters counters;
  private final int streamChunkBytes;

  /**
   * @param streamChunkBytes size that the chunks of a streamed range aim at
   */
  public KvService(
      Authorizer guard,
      BackendQuota quota,
      AdmissionValidator checks,
      ReadHandler reads,
      WriteHandler writes,
      ReadExecutors lanes,
      ResponseHeaders headers,
      KvCounters counters,
      int streamChunkBytes) {
    this.counters = counters;
    this.guard = guard;
    this.quota = quota;
    this.checks = checks;
    this.reads = reads;
    this.writes = writes;
    this.lanes = lanes;
    this.headers = headers;
    this.streamChunkBytes = streamChunkBytes;
  }

  public void register(MethodRegistry methods) {
    methods
        .add(KVGrpc.getRangeMethod(), RangeRequest.parser(), this::range)
        .add(KVGrpc.getRangeStreamMethod(), RangeRequest.parser(), this::rangeStream)
        .add(KVGrpc.getPutMethod(), PutRequest.parser(), this::put)
        .add(KVGrpc.getDeleteRangeMethod(), DeleteRangeRequest.parser(), this::deleteRange)
        .add(KVGrpc.getTxnMethod(), TxnRequest.parser(), this::txn)
        .add(KVGrpc.getCompactMethod(), CompactionRequest.parser(), this::compact);
  }

  private void range(RangeRequest request, Responder reply) {
    if (refused(reply, checks.validateRange(request))) {
      return;
    }
    reads.answer(
        !request.getSerializable(),
        lane(request),
        permissions -> permissions.checkRange(request),
        reply,
        view -> rangeResponse(view, request));
  }

  private CompositeMessage rangeResponse(ReadView view, RangeRequest request) {
    RangeResult page = KvReader.range(view, request);
    counters.countRange();
    return CompositeMessage.of(
        headers.field(view.revision()),
        page.kvs(),
        RangeResponseSuffix.of(page.more(), page.count()));
  }

  private void rangeStream(RangeRequest request, Responder reply) {
    if (refused(reply, checks.validateRange(request))) {
      return;
    }
    String unsupported = checks.unsupportedStreamReason(request);
    if (unsupported != null) {
      reply.fail(Status.UNIMPLEMENTED.withDescription(unsupported));
      return;
    }
    counters.countRange();
    RangeStreamCall call =
        new RangeStreamCall(request, reply, reads, lanes.scans(), headers, streamChunkBytes);
    reads.afterBarrier(!request.getSerializable(), lanes.scans(), reply, call::start);
  }

  private void put(PutRequest request, Responder reply) {
    if (grows(reply, BackendQuota.cost(request)) && !failed(reply, checks.validatePut(request))) {
      writes.propose(new Command.Put(request), reply);
    }
  }

  private void deleteRange(DeleteRangeRequest request, Responder reply) {
    if (!refused(reply, checks.validateDeleteRange(request))) {
      writes.propose(new Command.DeleteRange(request), reply);
    }
  }

  private void txn(TxnRequest request, Responder reply) {
    if (!grows(reply, BackendQuota.cost(request)) || failed(reply, checks.validateTxn(request))) {
      return;
    }
    if (!checks.isReadOnly(request)) {
      writes.propose(new Command.Txn(request), reply);
      return;
    }
    reply.markReadOnlyTxn();
    reads.answer(
        !checks.isSerializableRead(request),
        lanes.scans(),
        permissions -> permissions.checkTxn(request),
        reply,
        view -> headers.complete(KvReader.readOnlyTxnResponse(view, request, counters)));
  }

  private void compact(CompactionRequest request, Responder reply) {
    if (refused(reply, null)) {
      return;
    }
    // Root's calls look at the caller first.
    guard.pass(
        reply,
        RequiredPermission.ADMIN,
        admission -> {
          EtcdError wrong = checks.validateCompact(request);
          if (wrong != null) {
            reply.fail(wrong);
          } else if (request.getPhysical()) {
            writes.compactPhysically(request, reply);
          } else {
            writes.propose(new Command.Compact(request), reply);
          }
        });
  }

  /** The gate comes first, whatever is wrong with the request. */
  private boolean refused(Responder reply, @Nullable EtcdError wrong) {
    EtcdError gated = guard.gate().refusal(reply.headers());
    return failed(reply, gated != null ? gated : wrong);
  }

  /** As above for what adds to the store: whether it fits comes before what is wrong with it. */
  private boolean grows(Responder reply, long cost) {
    return !refused(reply, null) && quota.admits(cost, reply::fail);
  }

  private static boolean failed(Responder reply, @Nullable EtcdError refusal) {
    if (refusal != null) {
      reply.fail(refusal);
    }
    return refusal != null;
  }

  private Executor lane(RangeRequest request) {
    boolean single = request.getRangeEnd().isEmpty();
    boolean fewKeys = request.getLimit() > 0 && request.getLimit() <= QUICK_KEYS_MAX;
    boolean byKey =
        request.getSortTarget() == RangeRequest.SortTarget.KEY
            && request.getSortOrder() != RangeRequest.SortOrder.DESCEND;
    return single || (fewKeys && byKey) ? lanes.quick() : lanes.scans();
  }
}
