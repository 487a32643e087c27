package io.tidemark.server.service.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.Responder;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A call that stands in a queue until its turn comes. When the call ends before that, whoever ended
 * it, its place is given up and its key is deleted.
 *
 * <p>All calls with one lease have one key. So a call that ends before it has begun to wait leaves
 * the key of a client's lease alone: the client may hold the lock by it, or wait in another call.
 * Only the call that wrote the key last gives it up; if that one ended early, the key stays until
 * its lease ends.
 */
abstract class WaiterCall {
  final LocalKvClient client;
  final ResponseHeaders responseHeaders;
  final Responder responder;
  final ByteString name;

  /** Whether the lease is the client's, and not made for this call alone. */
  private final boolean sharesKey;

  /** What ends the stay in the queue; null before it began and after it ended well. */
  @GuardedBy("this")
  private @Nullable QueueEntry entry;

  /**
   * Doesn't stand anywhere yet.
   *
   * @param lease the one that the client names; 0 for none
   */
  WaiterCall(
      LocalKvClient client,
      ResponseHeaders responseHeaders,
      ByteString name,
      long lease,
      Responder responder) {
    this.client = client;
    this.responseHeaders = responseHeaders;
    this.name = name;
    this.sharesKey = lease != 0;
    this.responder = responder;
  }

  /**
   * Where the key stands.
   *
   * @param predecessorWatcher null while nothing is waited for
   */
  private record QueueEntry(
      TxnRequest cleanupTxn, @Nullable PredecessorWatcher predecessorWatcher) {}

  abstract CompletableFuture<Void> run();

  /**
   * Takes a place in the queue and waits there.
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
        run()
            .exceptionally(
                failure -> {
                  var unused2 = dequeue();
                  CallRejectedException.report(responder, failure);
                  return null;
                });
  }

  /**
   * Notes that the key stands in the queue.
   *
   * @param modRevision the revision at which this call wrote it
   */
  final synchronized void markEnqueued(ByteString key, long modRevision) {
    entry = new QueueEntry(WaitQueueKeys.deleteIfUnmodifiedTxn(key, modRevision), null);
  }

  /**
   * Waits until no older key is left, and gets the key then.
   *
   * @param keyDeletedMessage why the call fails if its lease has ended meanwhile, and the key with
   *     it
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
      entry = new QueueEntry(entry.cleanupTxn, predecessorWatcher);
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

  /** The key stays: the call ends well. False if nobody waits for the answer any more. */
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

  /** Gives the place up, if there is one. Completes when the log has heard of it. */
  final CompletableFuture<Void> dequeue() {
    QueueEntry removed;
    synchronized (this) {
      removed = entry;
      entry = null;
    }
    if (removed == null || (removed.predecessorWatcher == null && sharesKey)) {
      return CompletableFuture.completedFuture(null);
    }
    if (removed.predecessorWatcher != null) {
      removed.predecessorWatcher.close();
    }
    return client.cleanUp(removed.cleanupTxn);
  }
}
