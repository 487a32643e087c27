package io.tidemark.server.service.concurrency;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.v3electionpb.CampaignRequest;
import io.tidemark.api.v3electionpb.CampaignResponse;
import io.tidemark.api.v3electionpb.LeaderKey;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.Responder;
import java.util.concurrent.CompletableFuture;

/**
 * One Campaign call. Enqueues the candidate's key and value, and responds once the candidate is the
 * leader.
 */
final class CampaignCall extends WaiterCall {
  private final CampaignRequest request;

  CampaignCall(
      LocalKvClient client,
      ResponseHeaders responseHeaders,
      CampaignRequest request,
      Responder responder) {
    super(client, responseHeaders, request.getName(), responder);
    this.request = request;
  }

  @Override
  CompletableFuture<Void> run() {
    return client.leaseOrGrant(request.getLease()).thenCompose(this::enqueue);
  }

  private CompletableFuture<Void> enqueue(long lease) {
    ByteString key = WaitQueueKeys.key(name, lease);
    return client
        .txn(WaitQueueKeys.enqueueTxn(name, request.getValue(), lease))
        .thenCompose(enqueued -> onEnqueued(key, lease, enqueued));
  }

  private CompletableFuture<Void> onEnqueued(ByteString key, long lease, TxnResponse enqueued) {
    if (enqueued.getSucceeded()) {
      long created = enqueued.getHeader().getRevision();
      return awaitLeadership(key, lease, created, created, enqueued);
    }
    KeyValue existing = enqueued.getResponses(0).getResponseRange().getKvs(0);
    LeaderKey leaderKey =
        LeaderKey.newBuilder()
            .setName(name)
            .setKey(key)
            .setRev(existing.getCreateRevision())
            .setLease(lease)
            .build();
    if (existing.getValue().equals(request.getValue())) {
      return awaitLeadership(
          key, lease, leaderKey.getRev(), enqueued.getHeader().getRevision(), enqueued);
    }
    return ElectionService.proclaim(client, leaderKey, lease, request.getValue())
        .thenCompose(
            proclaimed ->
                awaitLeadership(
                    key,
                    lease,
                    leaderKey.getRev(),
                    proclaimed.getHeader().getRevision(),
                    enqueued));
  }

  private CompletableFuture<Void> awaitLeadership(
      ByteString key, long lease, long createRevision, long modRevision, TxnResponse enqueued) {
    markEnqueued(key, enqueued.getSucceeded(), modRevision);
    long headerRevision = enqueued.getHeader().getRevision();
    if (WaitQueueKeys.isFirst(enqueued, createRevision)) {
      respond(key, lease, createRevision, headerRevision);
      return CompletableFuture.completedFuture(null);
    }
    return awaitPredecessors(key, createRevision, ElectionService.NOT_LEADER)
        .thenAccept(found -> respond(key, lease, createRevision, headerRevision));
  }

  private void respond(ByteString key, long lease, long createRevision, long headerRevision) {
    if (tryKeepKey()) {
      responder.sendAndClose(
          CompositeMessage.of(
              CampaignResponse.newBuilder()
                  .setHeader(responseHeaders.build(headerRevision))
                  .setLeader(
                      LeaderKey.newBuilder()
                          .setName(name)
                          .setKey(key)
                          .setRev(createRevision)
                          .setLease(lease))
                  .build()));
    }
  }
}
