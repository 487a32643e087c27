package io.tidemark.server.service.concurrency;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.UnlockRequest;
import io.tidemark.api.v3lockpb.UnlockResponse;
import io.tidemark.server.request.RequireLeaderCheck;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;

/** {@code v3lockpb.Lock}. */
final class LockService {
  private final RequireLeaderCheck gate;
  private final LocalKvClient steps;
  private final ResponseHeaders headers;
  private final WaiterRegistry open;

  LockService(
      RequireLeaderCheck gate, LocalKvClient steps, ResponseHeaders headers, WaiterRegistry open) {
    this.gate = gate;
    this.steps = steps;
    this.headers = headers;
    this.open = open;
  }

  void register(MethodRegistry methods) {
    methods
        .add(LockGrpc.getLockMethod(), LockRequest.parser(), this::lock)
        .add(LockGrpc.getUnlockMethod(), UnlockRequest.parser(), this::unlock);
  }

  private void lock(LockRequest request, Responder reply) {
    if (!refused(gate, reply)) {
      open.start(new LockCall(steps.by(reply), headers, request, reply));
    }
  }

  private void unlock(UnlockRequest request, Responder reply) {
    if (refused(gate, reply)) {
      return;
    }
    var unused =
        steps
            .by(reply)
            .delete(request.getKey())
            .thenAccept(
                revision ->
                    reply.send(
                        CompositeMessage.of(
                            UnlockResponse.newBuilder()
                                .setHeader(headers.message(revision))
                                .build()
                                .toByteString())))
            .exceptionally(
                failure -> {
                  CallRejectedException.report(reply, failure);
                  return null;
                });
  }

  static boolean refused(RequireLeaderCheck gate, Responder reply) {
    EtcdError refusal = gate.refusal(reply.headers());
    if (refusal != null) {
      reply.fail(refusal);
    }
    return refusal != null;
  }
}
