package io.tidemark.server.service.concurrency;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.v3electionpb.CampaignRequest;
import io.tidemark.api.v3electionpb.CampaignResponse;
import io.tidemark.api.v3electionpb.LeaderKey;
import java.util.concurrent.CompletableFuture;

/**
 * One Campaign call. Enqueues the candidate's key and value, and responds once the candidate is the
 * leader.
 */
final class CampaignCall extends WaiterCall {
  private final CampaignRequest request;

  CampaignCall(LocalKvClient client, CampaignRequest request) {

    super(client, request.getName(), request.getLease());
    this.request = request;
  }

  @Override
  CompletableFuture<Void> enqueue(long lease) {
    ByteString key = WaitQueueKeys.key(name, lease);
    return client
        .enqueue(name, request.getValue(), lease)
        .thenCompose(enqueued -> onEnqueued(key, lease, enqueued));
  }

  private CompletableFuture<Void> onEnqueued(ByteString key, long lease, TxnResponse enqueued) {
    LeaderKey leader =
        LeaderKey.newBuilder()
            .setName(name)
            .setKey(key)
            .setRev(WaitQueueKeys.createRevision(enqueued))
            .setLease(lease)
            .build();
    if (enqueued.getSucceeded()
        || enqueued
            .getResponses(0)
            .getResponseRange()
            .getKvs(0)
            .getValue()
            .equals(request.getValue())) {
      return awaitLeadership(leader, enqueued.getHeader().getRevision(), enqueued);
    }
    return ElectionService.proclaim(client, leader, lease, request.getValue())
        .thenCompose(
            proclaimed -> awaitLeadership(leader, proclaimed.getHeader().getRevision(), enqueued));
  }

  private CompletableFuture<Void> awaitLeadership(
      LeaderKey leader, long modRevision, TxnResponse enqueued) {
    markEnqueued(leader.getKey(), enqueued.getSucceeded(), modRevision);
    long headerRevision = enqueued.getHeader().getRevision();
    if (WaitQueueKeys.isFirst(enqueued, leader.getRev())) {
      respond(leader, headerRevision);
      return CompletableFuture.completedFuture(null);
    }
    return awaitPredecessors(leader.getKey(), leader.getRev(), ElectionService.NOT_LEADER)
        .thenAccept(found -> respond(leader, headerRevision));
  }

  private void respond(LeaderKey leader, long revision) {
    if (tryKeepKey()) {
      responder.sendAndClose(
          CampaignResponse.newBuilder()
              .setHeader(client.header(revision))
              .setLeader(leader)
              .build());
    }
  }
}
