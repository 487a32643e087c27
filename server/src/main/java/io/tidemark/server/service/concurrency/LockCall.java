package io.tidemark.server.service.concurrency;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.LockResponse;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.Responder;
import java.util.concurrent.CompletableFuture;

/** One Lock call. Enqueues the waiter's key, and responds once the waiter owns the lock. */
final class LockCall extends WaiterCall {
  private final LockRequest request;

  LockCall(
      LocalKvClient client,
      ResponseHeaders responseHeaders,
      LockRequest request,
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
        .txn(WaitQueueKeys.enqueueTxn(name, ByteString.EMPTY, lease))
        .thenCompose(enqueued -> awaitOwnership(key, enqueued));
  }

  private CompletableFuture<Void> awaitOwnership(ByteString key, TxnResponse enqueued) {
    long createRevision =
        enqueued.getSucceeded()
            ? enqueued.getHeader().getRevision()
            : enqueued.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
    markEnqueued(key, enqueued.getSucceeded(), enqueued.getHeader().getRevision());
    if (WaitQueueKeys.isFirst(enqueued, createRevision)) {
      respond(key, enqueued.getHeader().getRevision());
      return CompletableFuture.completedFuture(null);
    }
    return awaitPredecessors(key, createRevision, "mutex: session is expired")
        .thenAccept(found -> respond(key, found.getHeader().getRevision()));
  }

  private void respond(ByteString key, long revision) {
    if (tryKeepKey()) {
      responder.sendAndClose(
          CompositeMessage.of(
              LockResponse.newBuilder()
                  .setHeader(responseHeaders.build(revision))
                  .setKey(key)
                  .build()));
    }
  }
}
