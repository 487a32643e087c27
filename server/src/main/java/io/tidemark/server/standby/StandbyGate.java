package io.tidemark.server.standby;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.v3electionpb.LeaderRequest;
import io.tidemark.member.store.LocalStore;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallFilter;
import io.tidemark.server.rpc.RequestGate;
import io.tidemark.server.rpc.RequestHandler;
import io.tidemark.server.rpc.Responder;
import io.tidemark.standby.StandbyService;
import io.tidemark.standby.grpc.StandbyCalls;
import io.tidemark.statemachine.request.AdmissionValidator;
import io.tidemark.statemachine.standby.Standby;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * On a standby, makes linearizable reads wait for the source. On a cluster that its standby has
 * fenced, rejects what would tell a client that its keys or leases are still here. The {@code
 * WritePipeline} and apply reject the writes of both. Thread-safe.
 */
public record StandbyGate(LocalStore store, StandbyService standby, AdmissionValidator validator)
    implements RequestGate, CallFilter {
  private static final String WATCH = WatchGrpc.getWatchMethod().getFullMethodName();
  private static final String KEEP_ALIVE = LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName();

  @Override
  public <ReqT extends Message> void handle(
      String method, ReqT request, Responder responder, RequestHandler<ReqT> next) {
    // A fenced standby copies nothing more, so its own store is what its standby must get.
    if (!(store.standby() instanceof Standby.Active) || store.alarms().isFenced()) {
      next.handle(request, responder);
    } else if (isLinearizable(request)) {
      responder.after(standby.readBarrier(), proceed(request, responder, next));
    } else if (request instanceof LeaseTimeToLiveRequest lease) {
      responder.startOperation(
          () -> standby.leaseBarrier(lease.getID()), proceed(request, responder, next));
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

  private boolean isLinearizable(Message request) {
    return switch (request) {
      case RangeRequest range -> !range.getSerializable();
      case TxnRequest txn -> validator.isReadOnly(txn) && !validator.isSerializableRead(txn);
      case LeaderRequest _ -> true;
      default -> false;
    };
  }

  @Override
  public @Nullable EtcdError check(String method, Metadata headers, @Nullable MessageLite request) {
    if (store.alarms().isFenced() && isRead(method, request) && !StandbyCalls.isMarked(headers)) {
      return EtcdError.FENCED;
    }
    if (request != null || !(store.standby() instanceof Standby.Active)) {
      return null;
    }
    // A renewal here would not keep a lease of the source alive.
    if (method.equals(KEEP_ALIVE)) {
      return EtcdError.STANDBY;
    }
    return method.equals(WATCH) && store.completeRevision() == 0 ? EtcdError.STANDBY_LOADING : null;
  }

  /** The operator can still take a snapshot, and use the console. */
  private boolean isRead(String method, @Nullable MessageLite request) {
    return switch (request) {
      case null -> method.equals(WATCH) || method.equals(KEEP_ALIVE);
      case TxnRequest txn -> validator.isReadOnly(txn);
      case RangeRequest _, LeaseTimeToLiveRequest _, LeaseLeasesRequest _, LeaderRequest _ -> true;
      default -> false;
    };
  }
}
