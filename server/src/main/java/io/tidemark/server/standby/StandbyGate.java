package io.tidemark.server.standby;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallFilter;
import io.tidemark.server.rpc.RequestGate;
import io.tidemark.server.rpc.RequestHandler;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.statemachine.request.AdmissionValidator;
import io.tidemark.statemachine.standby.Standby;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * On a standby, rejects writes, and makes linearizable reads wait for the source. Apply rejects the
 * writes too; here they stay out of the log, and their error names the source. Thread-safe.
 */
record StandbyGate(LocalCluster local, SourceMonitor monitor, AdmissionValidator validator)
    implements RequestGate, CallFilter {
  /** The Lock and Election services are rejected whole, because their state lives in leases. */
  private static final Pattern WRITES =
      Pattern.compile(
          "etcdserverpb.KV/(Put|DeleteRange|Compact)|etcdserverpb.Lease/Lease(Grant|Revoke)"
              + "|etcdserverpb.Auth/(Auth(Enable|Disable)|(User|Role)(Add|Delete|Change|Grant|Revoke).*)"
              + "|v3lockpb.*|v3electionpb.*");

  @Override
  public <ReqT extends Message> void handle(
      String method, ReqT request, Responder responder, RequestHandler<ReqT> next) {
    Standby standby = local.standby();
    if (!standby.isActive()) {
      next.handle(request, responder);
    } else if (isWrite(method, request)) {
      responder.fail(
          RpcStatus.of(EtcdError.STANDBY)
              .withDescription(
                  EtcdError.STANDBY.message() + "; send them to its source, " + standby.source()));
    } else if (standby.isLoading()
        && (isLinearizable(request) || request instanceof SnapshotRequest)) {
      responder.fail(EtcdError.STANDBY_LOADING);
    } else if (isLinearizable(request)) {
      responder.after(monitor.readBarrier(), proceed(request, responder, next));
    } else if (request instanceof LeaseTimeToLiveRequest lease) {
      responder.startOperation(
          () -> monitor.leaseBarrier(lease.getID()), proceed(request, responder, next));
    } else {
      next.handle(request, responder);
    }
  }

  /** Returns the action that follows a barrier. */
  private static <ReqT extends Message> Consumer<Optional<Status>> proceed(
      ReqT request, Responder responder, RequestHandler<ReqT> next) {
    Executor eventLoop = CallAttributes.eventLoop(responder.attributes());
    return outcome ->
        responder.after(
            CompletableFuture.supplyAsync(() -> outcome, eventLoop),
            failure ->
                failure.ifPresentOrElse(responder::fail, () -> next.handle(request, responder)));
  }

  private boolean isWrite(String method, Message request) {
    return request instanceof TxnRequest txn
        ? !validator.isReadOnly(txn)
        : WRITES.matcher(method).matches();
  }

  private boolean isLinearizable(Message request) {
    return switch (request) {
      case RangeRequest range -> !range.getSerializable();
      case TxnRequest txn -> !validator.isSerializableRead(txn);
      default -> false;
    };
  }

  /** Checks the streams. A renewal here would not keep a lease of the source alive. */
  @Override
  public @Nullable EtcdError check(String method, Metadata headers, @Nullable MessageLite request) {
    if (request != null || !local.standby().isActive()) {
      return null;
    }
    if (method.equals(LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName())) {
      return EtcdError.STANDBY;
    }
    boolean watch = method.equals(WatchGrpc.getWatchMethod().getFullMethodName());
    return watch && local.standby().isLoading() ? EtcdError.STANDBY_LOADING : null;
  }
}
