package io.tidemark.server.service;

import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.server.request.KvRead;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.kv.KvReader;
import io.tidemark.statemachine.kv.KvResponse;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code etcdserverpb.KV}. A read is validated here and served from the store; a write
 * goes to the {@code WritePipeline}.
 *
 * @param streamChunkBytes the target size of a RangeStream chunk
 */
public record KvService(ServiceContext context, int streamChunkBytes) {
  public void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(KVGrpc.getRangeMethod(), this::range)
        .add(KVGrpc.getRangeStreamMethod(), this::rangeStream)
        .add(KVGrpc.getPutMethod(), this::put)
        .add(KVGrpc.getDeleteRangeMethod(), this::deleteRange)
        .add(KVGrpc.getTxnMethod(), this::txn)
        // The root role is checked before the request is validated.
        .add(KVGrpc.getCompactMethod(), context.asRoot(context.writeHandler()::compact));
  }

  private void range(RangeRequest request, Responder responder) {
    if (failIfError(responder, context.validator().validateRange(request))) {
      return;
    }
    boolean linearizable = !request.getSerializable();
    RequiredPermission required = permissionChecker -> permissionChecker.checkRange(request);
    KvRead reader =
        new KvRead(
            context.responseHeaders(),
            view -> {
              KvResponse response = KvReader.range(view, request);
              context.store().counters().countRange();
              return response;
            });
    if (request.getRangeEnd().isEmpty()) {
      context
          .readHandler()
          .readKey(linearizable, context.readExecutors().shortReads(), required, responder, reader);
    } else {
      context.shortRead(linearizable, required, responder, reader);
    }
  }

  private void rangeStream(RangeRequest request, Responder responder) {
    if (failIfError(responder, context.validator().validateRange(request))) {
      return;
    }
    String unsupported = context.validator().unsupportedStreamReason(request);
    if (unsupported != null) {
      responder.fail(Status.UNIMPLEMENTED.withDescription(unsupported));
      return;
    }
    context.store().counters().countRange();
    RangeStreamCall.start(context, request, responder, streamChunkBytes);
  }

  private void put(PutRequest request, Responder responder) {
    context.writeHandler().propose(Command.put(request), responder);
  }

  private void deleteRange(DeleteRangeRequest request, Responder responder) {
    context.writeHandler().propose(Command.deleteRange(request), responder);
  }

  private void txn(TxnRequest request, Responder responder) {
    if (!context.validator().isReadOnly(request)) {
      context.writeHandler().propose(Command.txn(request), responder);
      return;
    }
    if (failIfError(responder, context.validator().validateTxn(request))) {
      return;
    }
    responder.markReadOnlyTxn();
    KvRead reader =
        new KvRead(
            context.responseHeaders(),
            view ->
                KvReader.readOnlyTxn(view, request, context.store().counters(), responder::isDone));
    context.shortRead(
        !context.validator().isSerializableRead(request),
        permissionChecker -> permissionChecker.checkTxn(request),
        responder,
        reader);
  }

  private static boolean failIfError(Responder responder, @Nullable EtcdError rejection) {
    if (rejection != null) {
      responder.fail(rejection);
    }
    return rejection != null;
  }
}
