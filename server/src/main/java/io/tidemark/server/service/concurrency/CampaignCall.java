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

/** One call of Campaign: stands in the queue with a value, and answers as the leader. */
final class CampaignCall extends WaiterCall {
  private final CampaignRequest request;

  CampaignCall(
      LocalKvClient steps, ResponseHeaders headers, CampaignRequest request, Responder reply) {
    super(steps, headers, request.getName(), request.getLease(), reply);
    this.request = request;
  }

  @Override
  CompletableFuture<Void> run() {
    return steps.lease(request.getLease()).thenCompose(this::join);
  }

  private CompletableFuture<Void> join(long lease) {
    ByteString key = WaitQueueKeys.key(name, lease);
    return steps
        .txn(WaitQueueKeys.join(name, request.getValue(), lease))
        .thenCompose(joined -> wait(key, lease, joined));
  }

  private CompletableFuture<Void> wait(ByteString key, long lease, TxnResponse joined) {
    if (joined.getSucceeded()) {
      long created = joined.getHeader().getRevision();
      return stand(key, lease, created, created, joined);
    }
    KeyValue stands = joined.getResponses(0).getResponseRange().getKvs(0);
    LeaderKey place =
        LeaderKey.newBuilder()
            .setName(name)
            .setKey(key)
            .setRev(stands.getCreateRevision())
            .setLease(lease)
            .build();
    if (stands.getValue().equals(request.getValue())) {
      return stand(key, lease, place.getRev(), joined.getHeader().getRevision(), joined);
    }
    return ElectionService.proclaim(steps, place, lease, request.getValue())
        .thenCompose(
            proclaimed ->
                stand(key, lease, place.getRev(), proclaimed.getHeader().getRevision(), joined));
  }

  private CompletableFuture<Void> stand(
      ByteString key, long lease, long mine, long written, TxnResponse joined) {
    standsInQueue(key, written);
    long header = joined.getHeader().getRevision();
    if (WaitQueueKeys.leads(joined, mine)) {
      answer(key, lease, mine, header);
      return CompletableFuture.completedFuture(null);
    }
    return turn(key, mine, ElectionService.NOT_LEADER)
        .thenAccept(found -> answer(key, lease, mine, header));
  }

  private void answer(ByteString key, long lease, long mine, long header) {
    if (keeps()) {
      reply.send(
          CompositeMessage.of(
              CampaignResponse.newBuilder()
                  .setHeader(headers.message(header))
                  .setLeader(
                      LeaderKey.newBuilder().setName(name).setKey(key).setRev(mine).setLease(lease))
                  .build()
                  .toByteString()));
    }
  }
}
