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
  final LocalKvClient steps;
  final ResponseHeaders headers;
  final Responder reply;
  final ByteString name;

  /** Whether the lease is the client's, and not made for this call alone. */
  private final boolean sharesKey;

  /** What ends the stay in the queue; null before it began and after it ended well. */
  @GuardedBy("this")
  private @Nullable QueueEntry place;

  /**
   * Doesn't stand anywhere yet.
   *
   * @param lease the one that the client names; 0 for none
   */
  WaiterCall(
      LocalKvClient steps, ResponseHeaders headers, ByteString name, long lease, Responder reply) {
    this.steps = steps;
    this.headers = headers;
    this.name = name;
    this.sharesKey = lease != 0;
    this.reply = reply;
  }

  /**
   * Where the key stands.
   *
   * @param turn null while nothing is waited for
   */
  private record QueueEntry(TxnRequest leave, @Nullable PredecessorWatcher turn) {}

  abstract CompletableFuture<Void> run();

  /**
   * Takes a place in the queue and waits there.
   *
   * @param over called once the call has ended
   */
  final void start(Runnable over) {
    reply.whenOver(
        () -> {
          var unused = leave();
          over.run();
        });
    var unused =
        run()
            .exceptionally(
                failure -> {
                  var unused2 = leave();
                  CallRejectedException.report(reply, failure);
                  return null;
                });
  }

  /**
   * Notes that the key stands in the queue.
   *
   * @param written the revision at which this call wrote it
   */
  final synchronized void standsInQueue(ByteString key, long written) {
    place = new QueueEntry(WaitQueueKeys.leave(key, written), null);
  }

  /**
   * Waits until no older key is left, and gets the key then.
   *
   * @param gone why the call fails if its lease has ended meanwhile, and the key with it
   */
  final CompletableFuture<RangeResponse> turn(ByteString key, long revision, String gone) {
    if (reply.isOver()) {
      var unused = leave();
    }
    PredecessorWatcher turn;
    synchronized (this) {
      if (place == null) {
        return CompletableFuture.failedFuture(LocalKvClient.refused(EtcdError.CANCELED));
      }
      turn = PredecessorWatcher.at(steps, WaitQueueKeys.prefix(name), revision);
      place = new QueueEntry(place.leave, turn);
    }
    return turn.comes()
        .thenCompose(mineNow -> steps.range(WaitQueueKeys.get(key)))
        .thenApply(found -> there(found, revision, gone));
  }

  private static RangeResponse there(RangeResponse found, long revision, String gone) {
    if (found.getKvsCount() == 0 || found.getKvs(0).getCreateRevision() != revision) {
      throw new CallRejectedException(gone);
    }
    return found;
  }

  /** The key stays: the call ends well. False if nobody waits for the answer any more. */
  final boolean keeps() {
    if (reply.isOver()) {
      var unused = leave();
      return false;
    }
    synchronized (this) {
      boolean here = place != null;
      place = null;
      return here;
    }
  }

  /** Gives the place up, if there is one. Completes when the log has heard of it. */
  final CompletableFuture<Void> leave() {
    QueueEntry left;
    synchronized (this) {
      left = place;
      place = null;
    }
    if (left == null || (left.turn == null && sharesKey)) {
      return CompletableFuture.completedFuture(null);
    }
    if (left.turn != null) {
      left.turn.close();
    }
    return steps.giveUp(left.leave);
  }
}
