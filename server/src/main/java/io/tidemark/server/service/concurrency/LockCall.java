package io.tidemark.server.service.concurrency;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.LockResponse;
import java.util.concurrent.CompletableFuture;

/** One Lock call. Enqueues the waiter's key, and responds once the waiter owns the lock. */
final class LockCall extends WaiterCall {

  LockCall(LocalKvClient client, LockRequest request) {

    super(client, request.getName(), request.getLease());
  }

  @Override
  CompletableFuture<Void> enqueue(long lease) {
    ByteString key = WaitQueueKeys.key(name, lease);
    return client
        .enqueue(name, ByteString.EMPTY, lease)
        .thenCompose(enqueued -> awaitOwnership(key, enqueued));
  }

  private CompletableFuture<Void> awaitOwnership(ByteString key, TxnResponse enqueued) {
    long createRevision = WaitQueueKeys.createRevision(enqueued);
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
          LockResponse.newBuilder().setHeader(client.header(revision)).setKey(key).build());
    }
  }
}
