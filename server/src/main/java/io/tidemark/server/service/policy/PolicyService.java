package io.tidemark.server.service.policy;

import com.google.protobuf.Message;
import io.grpc.Status;
import io.tidemark.api.tidemarkpb.PoliciesGrpc;
import io.tidemark.api.tidemarkpb.Policy;
import io.tidemark.api.tidemarkpb.PolicyListRequest;
import io.tidemark.api.tidemarkpb.PolicyListResponse;
import io.tidemark.api.tidemarkpb.PolicyRequest;
import io.tidemark.member.store.LocalStore;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RequestHandler;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.command.Command;

/** Implements {@code tidemarkpb.Policies}. Thread-safe; no method blocks. */
public final class PolicyService {
  private final Authorizer authorizer;
  private final LocalStore store;
  private final WriteHandler writeHandler;
  private final ResponseHeaders responseHeaders;

  public PolicyService(
      Authorizer authorizer,
      LocalStore store,
      WriteHandler writeHandler,
      ResponseHeaders responseHeaders) {
    this.authorizer = authorizer;
    this.store = store;
    this.writeHandler = writeHandler;
    this.responseHeaders = responseHeaders;
  }

  public void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(PoliciesGrpc.getSetMethod(), PolicyRequest.parser(), asRoot(this::set))
        .add(PoliciesGrpc.getDeleteMethod(), PolicyRequest.parser(), asRoot(this::delete))
        .add(PoliciesGrpc.getListMethod(), PolicyListRequest.parser(), asRoot(this::list));
  }

  /** The read barrier makes the permissions, the feature level and the policies current. */
  private <ReqT extends Message> RequestHandler<ReqT> asRoot(RequestHandler<ReqT> handler) {
    return (request, responder) ->
        authorizer.afterReadBarrier(
            responder,
            () ->
                authorizer.authorizeThen(
                    responder,
                    RequiredPermission.ADMIN,
                    authorization -> handler.handle(request, responder)));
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
    if (store.clusterVersion().level().allows(command.encode())) {
      writeHandler.propose(command, responder);
    } else {
      reject(
          responder,
          Status.FAILED_PRECONDITION,
          "changing a policy needs feature level 2; run Tidemark 0.2 or later on all members, and"
              + " finish the upgrade with `downgrade cancel`");
    }
  }

  private void list(PolicyListRequest request, Responder responder) {
    responder.sendAndClose(
        CompositeMessage.of(
            PolicyListResponse.newBuilder()
                .setHeader(responseHeaders.build(store.revision()))
                .addAllPolicies(store.policies().all())
                .build()));
  }

  private static void reject(Responder responder, Status status, String reason) {
    responder.fail(status.withDescription("tidemark: " + reason));
  }
}
