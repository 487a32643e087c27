package io.tidemark.server.service;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.tidemark.api.tidemarkpb.PoliciesGrpc;
import io.tidemark.api.tidemarkpb.Policy;
import io.tidemark.api.tidemarkpb.PolicyListRequest;
import io.tidemark.api.tidemarkpb.PolicyListResponse;
import io.tidemark.api.tidemarkpb.PolicyRequest;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RequestHandler;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.command.Command;

/** Implements {@code tidemarkpb.Policies}. Thread-safe; no method blocks. */
public record PolicyService(ServiceContext context) {

  public void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(PoliciesGrpc.getSetMethod(), asRoot(this::set))
        .add(PoliciesGrpc.getDeleteMethod(), asRoot(this::delete))
        .add(PoliciesGrpc.getListMethod(), asRoot(this::list));
  }

  /** The read barrier makes the permissions, the feature level and the policies current. */
  private <ReqT extends Message> RequestHandler<ReqT> asRoot(RequestHandler<ReqT> handler) {
    RequestHandler<ReqT> authorized = context.asRoot(handler);
    return (request, responder) ->
        context
            .authorizer()
            .afterReadBarrier(responder, () -> authorized.handle(request, responder));
  }

  private void set(PolicyRequest request, Responder responder) {
    if (request.getPolicy().hasPriority()) {
      propose(request.getPolicy(), responder);
    } else {
      reject(responder, Status.INVALID_ARGUMENT, "a policy must set a priority");
    }
  }

  private void delete(PolicyRequest request, Responder responder) {
    propose(request.getPolicy().toBuilder().clearPriority().build(), responder);
  }

  private void propose(Policy policy, Responder responder) {
    Command command;
    try {
      command = new Command.ChangePolicy(policy);
    } catch (IllegalArgumentException e) {
      reject(responder, Status.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
      return;
    }
    if (context.store().clusterVersion().level().allows(command.encode())) {
      context.writeHandler().propose(command, responder);
    } else {
      reject(
          responder,
          Status.FAILED_PRECONDITION,
          "changing a policy needs feature level 2; run Tidemark 0.2 or later on all members, and"
              + " finish the upgrade with `downgrade cancel`");
    }
  }

  private void list(PolicyListRequest request, Responder responder) {
    responder.sendOrRetry(
        PolicyListResponse.newBuilder()
            .setHeader(context.header(context.store().revision()))
            .addAllPolicies(context.store().policies().all())
            .build(),
        () -> list(request, responder));
  }

  private static void reject(Responder responder, Status status, String reason) {
    responder.fail(status.withDescription("tidemark: " + reason));
  }
}
