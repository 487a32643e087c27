package io.tidemark.server.service.concurrency;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.v3electionpb.CampaignRequest;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3electionpb.LeaderKey;
import io.tidemark.api.v3electionpb.LeaderRequest;
import io.tidemark.api.v3electionpb.LeaderResponse;
import io.tidemark.api.v3electionpb.ProclaimRequest;
import io.tidemark.api.v3electionpb.ProclaimResponse;
import io.tidemark.api.v3electionpb.ResignRequest;
import io.tidemark.api.v3electionpb.ResignResponse;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Implements {@code v3electionpb.Election}. */
record ElectionService(
    Function<Responder, LocalKvClient> clients,
    WaiterRegistry waiters,
    LeaderLossMonitor leaderLossMonitor) {
  static final String NOT_LEADER = "election: not leader";
  private static final String NO_LEADER = "election: no leader";
  private static final String MISSING_LEADER_KEY = "\"leader\" field must be provided";

  void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(ElectionGrpc.getCampaignMethod(), this::campaign)
        .add(ElectionGrpc.getProclaimMethod(), this::proclaim)
        .add(ElectionGrpc.getLeaderMethod(), this::leader)
        .add(ElectionGrpc.getObserveMethod(), this::observe)
        .add(ElectionGrpc.getResignMethod(), this::resign);
  }

  private void campaign(CampaignRequest request, Responder responder) {
    waiters.start(new CampaignCall(clients.apply(responder), request));
  }

  private void observe(LeaderRequest request, Responder responder) {
    ObserveCall call =
        new ObserveCall(clients.apply(responder), request.getName(), leaderLossMonitor);
    leaderLossMonitor.register(call, responder.headers());
    call.start();
  }

  private void leader(LeaderRequest request, Responder responder) {
    LocalKvClient client = clients.apply(responder);
    CallRejectedException.reportFailure(
        responder,
        client
            .range(WaitQueueKeys.firstCreate(WaitQueueKeys.prefix(request.getName())))
            .thenAccept(
                found ->
                    responder.sendOrRetry(
                        leaderResponse(client, found), () -> leader(request, responder))));
  }

  private static LeaderResponse leaderResponse(LocalKvClient client, RangeResponse found) {
    if (found.getKvsCount() == 0) {
      throw new CallRejectedException(NO_LEADER);
    }
    return LeaderResponse.newBuilder()
        .setHeader(client.header(found.getHeader().getRevision()))
        .setKv(found.getKvs(0))
        .build();
  }

  private void proclaim(ProclaimRequest request, Responder responder) {
    if (!request.hasLeader()) {
      CallRejectedException.report(responder, new CallRejectedException(MISSING_LEADER_KEY));
      return;
    }
    LocalKvClient client = clients.apply(responder);
    respond(
        responder,
        client
            .leaseOrGrant(request.getLeader().getLease())
            .thenCompose(lease -> proclaim(client, request.getLeader(), lease, request.getValue()))
            .thenApply(
                done ->
                    ProclaimResponse.newBuilder()
                        .setHeader(client.header(done.getHeader().getRevision()))
                        .build()));
  }

  /**
   * Updates a candidate's value if its key still has the original create revision. The future fails
   * with "election: not leader" otherwise.
   */
  static CompletableFuture<TxnResponse> proclaim(
      LocalKvClient client, LeaderKey leader, long lease, ByteString value) {
    TxnRequest request =
        TxnRequest.newBuilder()
            .addCompare(WaitQueueKeys.createRevisionEquals(leader.getKey(), leader.getRev()))
            .addSuccess(WaitQueueKeys.put(leader.getKey(), value, lease))
            .build();
    return client
        .txn(request)
        .thenApply(
            done -> {
              if (!done.getSucceeded()) {
                throw new CallRejectedException(NOT_LEADER);
              }
              return done;
            });
  }

  private void resign(ResignRequest request, Responder responder) {
    if (!request.hasLeader()) {
      CallRejectedException.report(responder, new CallRejectedException(MISSING_LEADER_KEY));
      return;
    }
    LeaderKey leader = request.getLeader();
    TxnRequest deleteIfOwned =
        TxnRequest.newBuilder()
            .addCompare(WaitQueueKeys.createRevisionEquals(leader.getKey(), leader.getRev()))
            .addSuccess(
                RequestOp.newBuilder().setRequestDeleteRange(WaitQueueKeys.delete(leader.getKey())))
            .build();
    LocalKvClient client = clients.apply(responder);
    respond(
        responder,
        client
            .txn(deleteIfOwned)
            .thenApply(
                done ->
                    ResignResponse.newBuilder()
                        .setHeader(client.header(done.getHeader().getRevision()))
                        .build()));
  }

  /** Ends a unary call with the response, or with the reason for which it failed. */
  static void respond(Responder responder, CompletableFuture<? extends MessageLite> response) {
    CallRejectedException.reportFailure(responder, response.thenAccept(responder::sendAndClose));
  }
}
