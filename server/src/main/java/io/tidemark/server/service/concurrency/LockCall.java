package io.tidemark.server.service.concurrency;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.LockResponse;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.Responder;
import java.util.concurrent.CompletableFuture;

/** One call of Lock: stands in the queue, and answers as the owner. */
final class LockCall extends WaiterCall {
  private final LockRequest request;

  LockCall(LocalKvClient steps, ResponseHeaders headers, LockRequest request, Responder reply) {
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
        .txn(WaitQueueKeys.join(name, ByteString.EMPTY, lease))
        .thenCompose(joined -> wait(key, joined));
  }

  private CompletableFuture<Void> wait(ByteString key, TxnResponse joined) {
    long mine =
        joined.getSucceeded()
            ? joined.getHeader().getRevision()
            : joined.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
    standsInQueue(key, joined.getHeader().getRevision());
    if (WaitQueueKeys.leads(joined, mine)) {
      answer(key, joined.getHeader().getRevision());
      return CompletableFuture.completedFuture(null);
    }
    return turn(key, mine, "mutex: session is expired")
        .thenAccept(found -> answer(key, found.getHeader().getRevision()));
  }

  private void answer(ByteString key, long revision) {
    if (keeps()) {
      reply.send(
          CompositeMessage.of(
              LockResponse.newBuilder()
                  .setHeader(headers.message(revision))
                  .setKey(key)
                  .build()
                  .toByteString()));
    }
  }
}
