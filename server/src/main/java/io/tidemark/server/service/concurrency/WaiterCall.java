package io.tidemark.server.service.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.server.rpc.Responder;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Base class for Lock and Campaign calls, which wait in a queue until their key is the oldest. If
 * the call ends earlier for any reason, its key is deleted.
 *
 * <p>All calls with the same lease share one key. A call that finds the key present and ends before
 * it starts waiting therefore leaves the key in place: the client may hold the lock with that key,
 * or be waiting in another call. Only the call that last wrote the key can delete it; if that call
 * left it in place, the key remains until the lease expires.
 */
abstract class WaiterCall {
  final LocalKvClient client;

  final Responder responder;
  final ByteString name;
  private final long requestedLease;

  /**
   * What is needed to delete this call's key and stop its wait. Null before the key is written, and
   * after the call has succeeded or given up.
   */
  @GuardedBy("this")
  private @Nullable QueueEntry entry;

  WaiterCall(LocalKvClient client, ByteString name, long requestedLease) {
    this.client = client;
    this.requestedLease = requestedLease;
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

  /** Writes the call's key, and responds once it is the oldest. */
  abstract CompletableFuture<Void> enqueue(long lease);

  /**
   * Enqueues the call and starts waiting.
   *
   * @param onDone called once the call has ended
   */
  final void start(Runnable onDone) {
    responder.setOnDoneHandler(
        () -> {
          var unused = dequeue();
          onDone.run();
        });
    var unused =
        client
            .leaseOrGrant(requestedLease)
            .thenCompose(this::enqueue)
            .exceptionally(
                failure -> {
                  var unused2 = dequeue();
                  CallRejectedException.report(responder, failure);
                  return null;
                });
  }

  /**
   * Records that the key is in the queue.
   *
   * @param created whether this call created the key
   * @param modRevision the revision at which this call wrote the key
   */
  final synchronized void markEnqueued(ByteString key, boolean created, long modRevision) {
    entry = new QueueEntry(WaitQueueKeys.deleteIfUnmodifiedTxn(key, modRevision), created, null);
  }

  /**
   * Waits until no older key remains, then reads the call's own key.
   *
   * @param keyDeletedMessage the error message if the key has been deleted meanwhile, for example
   *     by lease expiry
   */
  final CompletableFuture<RangeResponse> awaitPredecessors(
      ByteString key, long revision, String keyDeletedMessage) {
    if (responder.isDone()) {
      var unused = dequeue();
    }
    PredecessorWatcher predecessorWatcher;
    synchronized (this) {
      if (entry == null) {
        return CompletableFuture.failedFuture(LocalKvClient.toException(EtcdError.CANCELED));
      }
      predecessorWatcher = PredecessorWatcher.start(client, WaitQueueKeys.prefix(name), revision);
      entry = new QueueEntry(entry.cleanupTxn, entry.createdKey, predecessorWatcher);
    }
    return predecessorWatcher
        .whenFirst()
        .thenCompose(ignored -> client.range(WaitQueueKeys.get(key)))
        .thenApply(found -> requireKeyExists(found, revision, keyDeletedMessage));
  }

  private static RangeResponse requireKeyExists(
      RangeResponse found, long revision, String keyDeletedMessage) {
    if (found.getKvsCount() == 0 || found.getKvs(0).getCreateRevision() != revision) {
      throw new CallRejectedException(keyDeletedMessage);
    }
    return found;
  }

  /**
   * Ensures that the call's key is not deleted when the call ends. Called just before responding,
   * because the key now represents the client's lock or leadership.
   *
   * @return false if the call has already ended or been dequeued
   */
  final boolean tryKeepKey() {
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
  final CompletableFuture<Void> dequeue() {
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
