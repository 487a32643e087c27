package io.tidemark.server.service.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.v3electionpb.CampaignResponse;
import io.tidemark.api.v3electionpb.LeaderKey;
import io.tidemark.api.v3lockpb.LockResponse;
import io.tidemark.server.rpc.Responder;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One Lock or Campaign call, which waits in a queue until its key is the oldest. If the call ends
 * earlier for any reason, its key is deleted.
 *
 * <p>All calls with the same lease share one key. A call that finds the key present and ends before
 * it starts waiting therefore leaves the key in place: the client may hold the lock with that key,
 * or be waiting in another call. Only the call that last wrote the key can delete it; if that call
 * left it in place, the key remains until the lease expires.
 */
final class WaiterCall {
  final Responder responder;
  private final LocalKvClient client;
  private final ByteString name;

  /**
   * What is needed to delete this call's key and stop its wait. Null before the key is written, and
   * after the call has succeeded or given up.
   */
  @GuardedBy("this")
  private @Nullable QueueEntry entry;

  WaiterCall(LocalKvClient client, ByteString name) {
    this.client = client;
    this.name = name;
    this.responder = client.call();
  }

  /**
   * The call's entry in the queue.
   *
   * @param cleanupTxn deletes the call's key
   * @param createdKey whether this call created the key, so that no earlier call can be using it
   * @param predecessorWatcher null until the call starts waiting
   */
  private record QueueEntry(
      TxnRequest cleanupTxn, boolean createdKey, @Nullable PredecessorWatcher predecessorWatcher) {}

  /**
   * Enqueues the call and starts waiting.
   *
   * @param enqueue {@link #lock} or {@link #campaign}
   * @param onDone called once the call has ended
   */
  void start(
      long requestedLease, Function<Long, CompletableFuture<Void>> enqueue, Runnable onDone) {
    responder.onDone(() -> {
      var unused = dequeue();
      onDone.run();
    });
    var unused =
        client
            .leaseOrGrant(requestedLease)
            .thenCompose(enqueue)
            .exceptionally(failure -> {
              var unused2 = dequeue();
              CallRejectedException.report(responder, failure);
              return null;
            });
  }

  /** Writes the call's key, and responds once it owns the lock. */
  CompletableFuture<Void> lock(long lease) {
    return enqueue(ByteString.EMPTY, lease)
        .thenCompose(enqueued -> awaitOwnership(WaitQueueKeys.key(name, lease), enqueued));
  }

  private CompletableFuture<TxnResponse> enqueue(ByteString value, long lease) {
    return client.enqueue(
        name,
        value,
        lease,
        revision -> {
          markEnqueued(WaitQueueKeys.key(name, lease), true, revision);
          if (responder.isDone()) {
            var unused = dequeue();
          }
        });
  }

  private CompletableFuture<Void> awaitOwnership(ByteString key, TxnResponse enqueued) {
    markEnqueued(key, enqueued.getSucceeded(), enqueued.getHeader().getRevision());
    return awaitFirst(key, enqueued, "mutex: session is expired")
        .thenAccept(revision ->
            respond(LockResponse.newBuilder().setHeader(client.header(revision)).setKey(key)));
  }

  /** Writes the candidate's key and value, and responds once it is the leader. */
  CompletableFuture<Void> campaign(long lease, ByteString value) {
    return enqueue(value, lease).thenCompose(enqueued -> awaitLeadership(lease, value, enqueued));
  }

  private CompletableFuture<Void> awaitLeadership(
      long lease, ByteString value, TxnResponse enqueued) {
    ByteString key = WaitQueueKeys.key(name, lease);
    long revision = enqueued.getHeader().getRevision();
    LeaderKey leader =
        LeaderKey.newBuilder()
            .setName(name)
            .setKey(key)
            .setRev(WaitQueueKeys.createRevision(enqueued))
            .setLease(lease)
            .build();
    boolean hasValue =
        enqueued.getSucceeded()
            || enqueued.getResponses(0).getResponseRange().getKvs(0).getValue().equals(value);
    CompletableFuture<Long> written =
        hasValue
            ? CompletableFuture.completedFuture(revision)
            : client.proclaim(leader, lease, value);
    return written
        .thenAccept(modRevision -> markEnqueued(key, enqueued.getSucceeded(), modRevision))
        .thenCompose(marked -> awaitFirst(key, enqueued, LocalKvClient.NOT_LEADER))
        .thenRun(() ->
            respond(
                CampaignResponse.newBuilder()
                    .setHeader(client.header(revision))
                    .setLeader(leader)));
  }

  private void respond(MessageLite.Builder response) {
    if (tryKeepKey()) {
      responder.sendAndClose(response.build());
    }
  }

  /**
   * Records that the key is in the queue.
   *
   * @param created whether this call created the key
   * @param modRevision the revision at which this call wrote the key
   */
  private synchronized void markEnqueued(ByteString key, boolean created, long modRevision) {
    entry = new QueueEntry(WaitQueueKeys.deleteIfUnmodifiedTxn(key, modRevision), created, null);
  }

  /**
   * Waits until no older key remains, and yields a revision at which the call's key still existed.
   *
   * @param keyDeletedMessage the error message if the key has been deleted meanwhile, for example
   *     by lease expiry
   */
  private CompletableFuture<Long> awaitFirst(
      ByteString key, TxnResponse enqueued, String keyDeletedMessage) {
    long revision = WaitQueueKeys.createRevision(enqueued);
    if (WaitQueueKeys.isFirst(enqueued, revision)) {
      return CompletableFuture.completedFuture(enqueued.getHeader().getRevision());
    }
    if (responder.isDone()) {
      var unused = dequeue();
    }
    PredecessorWatcher predecessorWatcher;
    synchronized (this) {
      if (entry == null) {
        return CompletableFuture.failedFuture(new CallRejectedException(EtcdError.CANCELED));
      }
      predecessorWatcher = PredecessorWatcher.start(client, WaitQueueKeys.prefix(name), revision);
      entry = new QueueEntry(entry.cleanupTxn, entry.createdKey, predecessorWatcher);
    }
    return predecessorWatcher
        .whenFirst()
        .thenCompose(ignored -> client.range(WaitQueueKeys.get(key)))
        .thenApply(found -> requireKeyExists(found, revision, keyDeletedMessage));
  }

  private static long requireKeyExists(
      RangeResponse found, long revision, String keyDeletedMessage) {
    if (found.getKvsCount() == 0 || found.getKvs(0).getCreateRevision() != revision) {
      throw new CallRejectedException(keyDeletedMessage);
    }
    return found.getHeader().getRevision();
  }

  /**
   * Ensures that the call's key is not deleted when the call ends. Called just before responding,
   * because the key now represents the client's lock or leadership.
   *
   * @return false if the call has already ended or been dequeued
   */
  private boolean tryKeepKey() {
    if (responder.isDone()) {
      var unused = dequeue();
      return false;
    }
    synchronized (this) {
      boolean enqueued = entry != null;
      entry = null;
      return enqueued;
    }
  }

  /**
   * Stops waiting and deletes the call's key, unless the call never began to wait and an earlier
   * call with the same lease may be using the key. The future completes after the first attempt to
   * delete the key.
   */
  CompletableFuture<Void> dequeue() {
    QueueEntry removed;
    synchronized (this) {
      removed = entry;
      entry = null;
    }
    if (removed == null || (removed.predecessorWatcher == null && !removed.createdKey)) {
      return CompletableFuture.completedFuture(null);
    }
    if (removed.predecessorWatcher != null) {
      removed.predecessorWatcher.close();
    }
    return client.cleanUp(removed.cleanupTxn);
  }
}
