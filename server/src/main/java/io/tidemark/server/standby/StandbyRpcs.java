package io.tidemark.server.standby;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.tidemarkpb.AbortPromotionRequest;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.PromoteStandbyRequest;
import io.tidemark.api.tidemarkpb.RevisionStampsRequest;
import io.tidemark.api.tidemarkpb.RevisionStampsResponse;
import io.tidemark.api.tidemarkpb.VerifyStandbyRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import io.tidemark.standby.StandbyService;
import io.tidemark.statemachine.stamp.StampTable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** The RPCs of {@code tidemarkpb.Console} that verify and promote a standby, or serve one. */
public record StandbyRpcs(ServiceContext context, StandbyService standby) {
  /** Bounds a response, which the standby puts into one entry. A user's name can be long. */
  private static final int MAX_STAMP_BYTES = 128 << 10;

  public void register(MethodRegistry methods) {
    methods
        .add(ConsoleGrpc.getVerifyStandbyMethod(), context.asRoot(this::verify))
        .add(ConsoleGrpc.getPromoteStandbyMethod(), context.asRoot(this::promote))
        .add(ConsoleGrpc.getAbortPromotionMethod(), context.asRoot(this::abort))
        .add(ConsoleGrpc.getRevisionStampsMethod(), this::stamps);
  }

  private void verify(VerifyStandbyRequest request, Responder responder) {
    start(
        responder,
        () ->
            standby
                .verify(responder::isDone)
                .thenApply(response -> response.setHeader(header()).build()));
  }

  private void promote(PromoteStandbyRequest request, Responder responder) {
    start(
        responder,
        () ->
            standby
                .promote(request, responder::isDone)
                // The caller may now write through any member.
                .thenCompose(response ->
                    context
                        .writeHandler()
                        .admin()
                        .awaitOtherVoters()
                        .thenApply(_ -> response.setHeader(header()).build())));
  }

  private void abort(AbortPromotionRequest request, Responder responder) {
    start(
        responder,
        () ->
            standby
                .abort(responder::isDone)
                .thenApply(response -> response.setHeader(header()).build()));
  }

  private ResponseHeader header() {
    return context.header(context.store().revision());
  }

  private static void start(
      Responder responder, Supplier<CompletableFuture<? extends MessageLite>> operation) {
    responder.startOperation(
        () ->
            operation
                .get()
                .<Runnable>handle((response, failure) ->
                    failure == null
                        ? () -> responder.sendAndClose(response)
                        : () -> responder.fail(Status.fromThrowable(failure))),
        Runnable::run);
  }

  /** The caller has received these revisions from this member, so the read needs no ReadIndex. */
  private void stamps(RevisionStampsRequest request, Responder responder) {
    context.shortRead(
        false,
        RequiredPermission.ADMIN,
        responder,
        view -> readStamps(view, request).toByteString());
  }

  private RevisionStampsResponse readStamps(ReadView view, RevisionStampsRequest request) {
    RevisionStampsResponse.Builder response = RevisionStampsResponse.newBuilder();
    AtomicInteger bytes = new AtomicInteger();
    StampTable.forEach(
        view,
        request.getFirst(),
        stamp -> {
          if (stamp.first() > request.getLast()) {
            return false;
          }
          RevisionStampsResponse.Run run =
              RevisionStampsResponse.Run.newBuilder()
                  .setFirst(Math.max(stamp.first(), request.getFirst()))
                  .setLast(Math.min(stamp.last(), request.getLast()))
                  .setTimeMillis(stamp.timeMillis())
                  .setUser(stamp.user())
                  .setLeaseExpiry(stamp.leaseExpiry())
                  .build();
          response
              .addRuns(run)
              .setMore(bytes.addAndGet(run.getSerializedSize()) >= MAX_STAMP_BYTES);
          return !response.getMore();
        });
    return response.setHeader(context.header(view.revision())).build();
  }
}
