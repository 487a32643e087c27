package io.tidemark.server.standby;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.PromoteStandbyRequest;
import io.tidemark.api.tidemarkpb.PromoteStandbyResponse;
import io.tidemark.api.tidemarkpb.StandbyStatus;
import io.tidemark.api.tidemarkpb.VerifyStandbyRequest;
import io.tidemark.clusterconfig.model.RevisionBump;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.statemachine.standby.Standby;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The RPCs of {@code tidemarkpb.Console} that verify and promote a standby.
 *
 * @param executor runs one of them at a time
 */
record StandbyRpcs(
    ServiceContext context,
    Promotion promotion,
    Supplier<StandbyStatus> status,
    Executor executor) {
  private interface Operation {
    MessageLite run(Runnable checkpoint) throws IOException;
  }

  void register(MethodRegistry methods) {
    methods
        .add(ConsoleGrpc.getVerifyStandbyMethod(), context.asRoot(this::verify))
        .add(ConsoleGrpc.getPromoteStandbyMethod(), context.asRoot(this::promote));
  }

  private void verify(VerifyStandbyRequest request, Responder responder) {
    start(
        responder,
        checkpoint -> {
          requireActive();
          return promotion.verify(checkpoint).setHeader(header()).build();
        });
  }

  private void promote(PromoteStandbyRequest request, Responder responder) {
    start(responder, checkpoint -> promote(request, checkpoint).setHeader(header()).build());
  }

  private PromoteStandbyResponse.Builder promote(PromoteStandbyRequest request, Runnable checkpoint)
      throws IOException {
    Standby standby = context.store().standby();
    if (standby.exists() && !standby.isActive()) {
      return PromoteStandbyResponse.newBuilder()
          .setSource(standby.source())
          .setAlreadyPromoted(true);
    }
    requireActive();
    if (request.getBumpRevision() < 0 || request.getBumpRevision() > RevisionBump.MAX_AMOUNT) {
      throw new StandbyException("the bump must be from 1 to " + RevisionBump.MAX_AMOUNT);
    }
    StandbyStatus last = status.get();
    PromoteStandbyResponse.Builder response =
        request.getForce()
            ? promotion
                .force(last.getSourceRevision(), request.getBumpRevision())
                .setLastStatus(last)
            : promotion.promote(checkpoint);
    // The caller may now write through any member.
    LocalCluster.await(context.writeHandler().admin().awaitOtherVoters());
    return response.setSource(standby.source());
  }

  private void requireActive() {
    if (!context.store().standby().isActive()) {
      throw RpcStatus.of(EtcdError.NOT_STANDBY).asRuntimeException();
    }
  }

  private ResponseHeader header() {
    return context.header(context.store().revision());
  }

  private void start(Responder responder, Operation operation) {
    responder.startOperation(
        () -> CompletableFuture.supplyAsync(() -> run(responder, operation), executor),
        Runnable::run);
  }

  /** Returns the action that responds. */
  private Runnable run(Responder responder, Operation operation) {
    Runnable checkpoint =
        () -> {
          if (responder.isDone()) {
            throw Status.CANCELLED.asRuntimeException();
          }
        };
    Status failure;
    try {
      checkpoint.run();
      promotion.local().catchUp();
      MessageLite response = operation.run(checkpoint);
      return () -> responder.sendAndClose(response);
    } catch (StatusRuntimeException e) {
      // A client would take the source's code, such as that of a rejected token, for this member's.
      Status code =
          e.getStatus().getCode() == Status.Code.FAILED_PRECONDITION
              ? Status.FAILED_PRECONDITION
              : Status.ABORTED;
      failure = code.withDescription(StandbyException.describe(e));
    } catch (IOException | StandbyException e) {
      failure = Status.FAILED_PRECONDITION.withDescription(e.getMessage());
    }
    Status result = failure;
    return () -> responder.fail(result);
  }
}
