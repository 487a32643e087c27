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
import io.tidemark.mvcc.model.ResponseTooLargeException;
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
import io.tidemark.statemachine.kv.ResponseEncoder;
import io.tidemark.statemachine.read.KvReader;
import io.tidemark.statemachine.request.AdmissionValidator;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code etcdserverpb.KV}. Each call passes the quota check, if it can add data, and
 * then request validation, and is then either read from the store or proposed to Raft.
 */
public final class KvService {
  /** Ranges with a higher limit than this run on the scan executor. */
  private static final long MAX_SHORT_READ_KEYS = 500;

  private final Authorizer authorizer;
  private final BackendQuota quota;
  private final AdmissionValidator validator;
  private final ReadHandler readHandler;
  private final WriteHandler writeHandler;
  private final ReadExecutors readExecutors;
  private final ResponseHeaders responseHeaders;
  private final KvCounters counters;
  private final int streamChunkBytes;

  /**
   * Creates the service.
   *
   * @param streamChunkBytes the target size of a RangeStream chunk
   */
  public KvService(
      Authorizer authorizer,
      BackendQuota quota,
      AdmissionValidator validator,
      ReadHandler readHandler,
      WriteHandler writeHandler,
      ReadExecutors readExecutors,
      ResponseHeaders responseHeaders,
      KvCounters counters,
      int streamChunkBytes) {
    this.counters = counters;
    this.authorizer = authorizer;
    this.quota = quota;
    this.validator = validator;
    this.readHandler = readHandler;
    this.writeHandler = writeHandler;
    this.readExecutors = readExecutors;
    this.responseHeaders = responseHeaders;
    this.streamChunkBytes = streamChunkBytes;
  }

  public void register(MethodRegistry methodRegistry) {
    methodRegistry
        .addWithLargeResponse(KVGrpc.getRangeMethod(), RangeRequest.parser(), this::range)
        .add(KVGrpc.getRangeStreamMethod(), RangeRequest.parser(), this::rangeStream)
        .add(KVGrpc.getPutMethod(), PutRequest.parser(), this::put)
        .add(KVGrpc.getDeleteRangeMethod(), DeleteRangeRequest.parser(), this::deleteRange)
        .add(KVGrpc.getTxnMethod(), TxnRequest.parser(), this::txn)
        .add(KVGrpc.getCompactMethod(), CompactionRequest.parser(), this::compact);
  }

  private void range(RangeRequest request, Responder responder) {
    if (failIfError(responder, validator.validateRange(request))) {
      return;
    }
    boolean linearizable = !request.getSerializable();
    RequiredPermission required = permissionChecker -> permissionChecker.checkRange(request);
    Function<ReadView, @Nullable CompositeMessage> reader =
        view -> rangeResponse(view, request, responder);
    if (request.getRangeEnd().isEmpty()) {
      readHandler.readKey(linearizable, readExecutors.shortReads(), required, responder, reader);
    } else {
      readHandler.read(linearizable, executorFor(request), required, responder, reader);
    }
  }

  /** Returns the response, or null if it is so large that it is sent in parts. */
  private @Nullable CompositeMessage rangeResponse(
      ReadView view, RangeRequest request, Responder responder) {
    RangeResult result;
    try {
      result = KvReader.range(view, request);
    } catch (ResponseTooLargeException e) {
      if (!responder.canSendInParts() || !KvReader.canReadInChunks(request)) {
        throw e;
      }
      counters.countRange();
      ReadHandler.submit(
          readExecutors.scans(), responder, newChunkedCall(request, responder, 0)::start);
      return null;
    }
    counters.countRange();
    return CompositeMessage.of(
        responseHeaders.encodeField(view.revision()),
        result.kvs(),
        ResponseEncoder.rangeTail(result.more(), result.count()));
  }

  private void rangeStream(RangeRequest request, Responder responder) {
    if (failIfError(responder, validator.validateRange(request))) {
      return;
    }
    String unsupported = validator.unsupportedStreamReason(request);
    if (unsupported != null) {
      responder.fail(Status.UNIMPLEMENTED.withDescription(unsupported));
      return;
    }
    counters.countRange();
    readHandler.afterReadBarrier(
        !request.getSerializable(),
        readExecutors.scans(),
        responder,
        newChunkedCall(request, responder, streamChunkBytes)::start);
  }

  private ChunkedRangeCall newChunkedCall(
      RangeRequest request, Responder responder, int chunkBytes) {
    return new ChunkedRangeCall(
        request, responder, readHandler, readExecutors.scans(), responseHeaders, chunkBytes);
  }

  private void put(PutRequest request, Responder responder) {
    if (quota.checkAvailable(BackendQuota.cost(request), responder::fail)
        && !failIfError(responder, validator.validatePut(request))) {
      writeHandler.propose(new Command.Put(request), responder);
    }
  }

  private void deleteRange(DeleteRangeRequest request, Responder responder) {
    if (!failIfError(responder, validator.validateDeleteRange(request))) {
      writeHandler.propose(new Command.DeleteRange(request), responder);
    }
  }

  private void txn(TxnRequest request, Responder responder) {
    if (!quota.checkAvailable(BackendQuota.cost(request), responder::fail)
        || failIfError(responder, validator.validateTxn(request))) {
      return;
    }
    if (!validator.isReadOnly(request)) {
      writeHandler.propose(new Command.Txn(request), responder);
      return;
    }
    responder.markReadOnlyTxn();
    readHandler.read(
        !validator.isSerializableRead(request),
        readExecutors.scans(),
        permissionChecker -> permissionChecker.checkTxn(request),
        responder,
        view -> responseHeaders.withHeader(KvReader.readOnlyTxnResponse(view, request, counters)));
  }

  private void compact(CompactionRequest request, Responder responder) {
    // Compact requires the root role, which is checked before the request is validated.
    authorizer.authorizeThen(
        responder,
        RequiredPermission.ADMIN,
        authorization -> {
          EtcdError validationError = validator.validateCompact(request);
          if (validationError != null) {
            responder.fail(validationError);
          } else if (request.getPhysical()) {
            writeHandler.compactPhysically(request, responder);
          } else {
            writeHandler.propose(new Command.Compact(request), responder);
          }
        });
  }

  private static boolean failIfError(Responder responder, @Nullable EtcdError rejection) {
    if (rejection != null) {
      responder.fail(rejection);
    }
    return rejection != null;
  }

  private Executor executorFor(RangeRequest request) {
    boolean fewKeys = request.getLimit() > 0 && request.getLimit() <= MAX_SHORT_READ_KEYS;
    return fewKeys && !KvReader.requiresFullScan(request)
        ? readExecutors.shortReads()
        : readExecutors.scans();
  }
}
