package io.tidemark.server.service.concurrency;

import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.UnlockRequest;
import io.tidemark.api.v3lockpb.UnlockResponse;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;

/** Implements {@code v3lockpb.Lock}. */
final class LockService {
  private final LocalKvClient client;
  private final ResponseHeaders responseHeaders;
  private final WaiterRegistry waiters;

  LockService(LocalKvClient client, ResponseHeaders responseHeaders, WaiterRegistry waiters) {
    this.client = client;
    this.responseHeaders = responseHeaders;
    this.waiters = waiters;
  }

  void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(LockGrpc.getLockMethod(), LockRequest.parser(), this::lock)
        .add(LockGrpc.getUnlockMethod(), UnlockRequest.parser(), this::unlock);
  }

  private void lock(LockRequest request, Responder responder) {
    waiters.start(new LockCall(client.forCall(responder), responseHeaders, request, responder));
  }

  private void unlock(UnlockRequest request, Responder responder) {
    ElectionService.respond(
        responder,
        client
            .forCall(responder)
            .delete(request.getKey())
            .thenApply(
                revision ->
                    UnlockResponse.newBuilder()
                        .setHeader(responseHeaders.build(revision))
                        .build()));
  }
}
