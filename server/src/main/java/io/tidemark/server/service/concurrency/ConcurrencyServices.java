package io.tidemark.server.service.concurrency;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.v3electionpb.CampaignRequest;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3electionpb.LeaderKey;
import io.tidemark.api.v3electionpb.LeaderRequest;
import io.tidemark.api.v3electionpb.ProclaimRequest;
import io.tidemark.api.v3electionpb.ProclaimResponse;
import io.tidemark.api.v3electionpb.ResignRequest;
import io.tidemark.api.v3electionpb.ResignResponse;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.UnlockRequest;
import io.tidemark.api.v3lockpb.UnlockResponse;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.request.StreamTerminator;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.service.lease.LeaseGrantFactory;
import io.tidemark.watch.WatchableStore;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Implements {@code v3lockpb.Lock} and {@code v3electionpb.Election}. Thread-safe. */
public final class ConcurrencyServices implements AutoCloseable {
  private static final String NO_LEADER = "election: no leader";
  private static final Status MISSING_LEADER_KEY =
      Status.UNKNOWN.withDescription("\"leader\" field must be provided");
  private static final long CLEANUP_TIMEOUT_MILLIS = 300;

  private final ServiceContext context;
  private final StreamTerminator streamTerminator;
  private final WatchableStore watchableStore;
  private final LeaseGrantFactory grants;
  private final Set<WaiterCall> waiters = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  public ConcurrencyServices(
      ServiceContext context,
      StreamTerminator streamTerminator,
      WatchableStore watchableStore,
      LeaseGrantFactory grants) {
    this.context = context;
    this.streamTerminator = streamTerminator;
    this.watchableStore = watchableStore;
    this.grants = grants;
  }

  public void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(LockGrpc.getLockMethod(), this::lock)
        .add(LockGrpc.getUnlockMethod(), this::unlock)
        .add(ElectionGrpc.getCampaignMethod(), this::campaign)
        .add(ElectionGrpc.getProclaimMethod(), this::proclaim)
        .add(ElectionGrpc.getLeaderMethod(), this::leader)
        .add(ElectionGrpc.getObserveMethod(), this::observe)
        .add(ElectionGrpc.getResignMethod(), this::resign);
  }

  private LocalKvClient client(Responder responder) {
    return new LocalKvClient(context, watchableStore, grants, responder);
  }

  private void lock(LockRequest request, Responder responder) {
    WaiterCall call = new WaiterCall(client(responder), request.getName());
    start(call, request.getLease(), call::lock);
  }

  private void campaign(CampaignRequest request, Responder responder) {
    WaiterCall call = new WaiterCall(client(responder), request.getName());
    start(call, request.getLease(), lease -> call.campaign(lease, request.getValue()));
  }

  private void start(WaiterCall call, long lease, Function<Long, CompletableFuture<Void>> enqueue) {
    waiters.add(call);
    if (closed) {
      call.responder.fail(EtcdError.STOPPED);
    } else {
      call.start(lease, enqueue, () -> waiters.remove(call));
    }
  }

  private void unlock(UnlockRequest request, Responder responder) {
    respond(
        responder,
        client(responder).delete(request.getKey()),
        header -> UnlockResponse.newBuilder().setHeader(header));
  }

  private void observe(LeaderRequest request, Responder responder) {
    ObserveCall call = new ObserveCall(client(responder), request.getName(), streamTerminator);
    streamTerminator.register(call, responder.headers());
    call.start();
  }

  private void leader(LeaderRequest request, Responder responder) {
    LocalKvClient client = client(responder);
    CallRejectedException.reportFailure(
        responder,
        client
            .range(WaitQueueKeys.firstCreate(WaitQueueKeys.prefix(request.getName())))
            .thenAccept(found -> sendLeader(client, found)));
  }

  private static void sendLeader(LocalKvClient client, RangeResponse found) {
    if (found.getKvsCount() == 0) {
      throw new CallRejectedException(NO_LEADER);
    }
    client.sendLeader(found.getKvs(0), found.getHeader().getRevision(), client.call()::complete);
  }

  private void proclaim(ProclaimRequest request, Responder responder) {
    if (!request.hasLeader()) {
      responder.fail(MISSING_LEADER_KEY);
      return;
    }
    LocalKvClient client = client(responder);
    respond(
        responder,
        client
            .leaseOrGrant(request.getLeader().getLease())
            .thenCompose(lease -> client.proclaim(request.getLeader(), lease, request.getValue())),
        header -> ProclaimResponse.newBuilder().setHeader(header));
  }

  private void resign(ResignRequest request, Responder responder) {
    if (!request.hasLeader()) {
      responder.fail(MISSING_LEADER_KEY);
      return;
    }
    LeaderKey leader = request.getLeader();
    TxnRequest deleteIfOwned =
        WaitQueueKeys.ifOwned(leader, WaitQueueKeys.deleteOp(leader.getKey()));
    respond(
        responder,
        client(responder).txn(deleteIfOwned).thenApply(done -> done.getHeader().getRevision()),
        header -> ResignResponse.newBuilder().setHeader(header));
  }

  /** Ends a call with a response that has only a header, or with the reason for which it failed. */
  private void respond(
      Responder responder,
      CompletableFuture<Long> revision,
      Function<ResponseHeader, MessageLite.Builder> response) {
    CallRejectedException.reportFailure(
        responder,
        revision
            .thenApply(context::header)
            .thenAccept(header -> responder.sendAndClose(response.apply(header).build())));
  }

  /**
   * Deletes the keys of all waiting calls, which would otherwise block later waiters until their
   * leases expire. Then fails the calls with "server stopped", so that their clients retry on
   * another member. Blocks for at most {@value #CLEANUP_TIMEOUT_MILLIS} ms. Must be called before
   * the replica is closed.
   */
  @Override
  public void close() {
    closed = true;
    CompletableFuture.allOf(
            waiters.stream().map(WaiterCall::dequeue).toArray(CompletableFuture[]::new))
        .completeOnTimeout(null, CLEANUP_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .join();
    waiters.forEach(call -> call.responder.fail(EtcdError.STOPPED));
  }
}
