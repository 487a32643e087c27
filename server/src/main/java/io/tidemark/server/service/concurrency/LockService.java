package io.tidemark.server.service.concurrency;

import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.UnlockRequest;
import io.tidemark.api.v3lockpb.UnlockResponse;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import java.util.function.Function;

/** Implements {@code v3lockpb.Lock}. */
record LockService(Function<Responder, LocalKvClient> clients, WaiterRegistry waiters) {

  void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(LockGrpc.getLockMethod(), this::lock)
        .add(LockGrpc.getUnlockMethod(), this::unlock);
  }

  private void lock(LockRequest request, Responder responder) {
    waiters.start(new LockCall(clients.apply(responder), request));
  }

  private void unlock(UnlockRequest request, Responder responder) {
    LocalKvClient client = clients.apply(responder);
    ElectionService.respond(
        responder,
        client
            .delete(request.getKey())
            .thenApply(
                revision ->
                    UnlockResponse.newBuilder().setHeader(client.header(revision)).build()));
  }
}
