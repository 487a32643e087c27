package io.tidemark.server.service.concurrency;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchAuthorizer;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Waits until a waiter's key is the oldest in its queue, like etcd's {@code waitDeletes}. It
 * watches only the immediate predecessor and checks again when that key is deleted, so each
 * deletion wakes one waiter and there is no thundering herd.
 *
 * <p>Serializable reads are sufficient. This member has applied the waiter's key and therefore all
 * older keys, and a stale read never shows a live key as deleted.
 */
final class PredecessorWatcher implements KeyWatcher.Listener, AutoCloseable {
  private final LocalKvClient client;
  private final ByteString prefix;
  private final long createRevision;
  private final KeyWatcher keyWatcher;
  private final CompletableFuture<Void> noPredecessor = new CompletableFuture<>();

  private PredecessorWatcher(LocalKvClient client, ByteString prefix, long createRevision) {
    this.client = client;
    this.prefix = prefix;
    this.createRevision = createRevision;
    // The watch needs no authorization: its events never reach the client, and only trigger a read
    // of the waiters' keys with the client's permissions.
    this.keyWatcher = new KeyWatcher(client, WatchAuthorizer.ALLOW_ALL, this, () -> true);
  }

  /**
   * Starts waiting.
   *
   * @param createRevision the create revision of the waiter's key, which this member must have
   *     applied
   */
  static PredecessorWatcher start(LocalKvClient client, ByteString prefix, long createRevision) {
    PredecessorWatcher watcher = new PredecessorWatcher(client, prefix, createRevision);
    client.executor().execute(watcher::checkPredecessor);
    return watcher;
  }

  /**
   * Returns a future that completes when no older key remains, or fails with {@link
   * CallRejectedException}.
   */
  CompletableFuture<Void> whenFirst() {
    return noPredecessor;
  }

  @Override
  public void onEvents(List<EncodedEvent> events) {
    keyWatcher.stop();
    checkPredecessor();
  }

  @Override
  public void onWatchLost() {
    checkPredecessor();
  }

  @Override
  public void onRejected(CallRejectedException cause) {
    noPredecessor.completeExceptionally(cause);
  }

  /** Stops waiting. Does not delete the waiter's key. */
  @Override
  public void close() {
    keyWatcher.close();
  }

  private void checkPredecessor() {
    try {
      RangeResponse predecessor =
          client.serializableRange(WaitQueueKeys.lastCreateBefore(prefix, createRevision));
      if (predecessor.getKvsCount() == 0) {
        noPredecessor.complete(null);
        return;
      }
      keyWatcher.start(
          new KeyRange(predecessor.getKvs(0).getKey(), ByteString.EMPTY),
          predecessor.getHeader().getRevision() + 1,
          true);
    } catch (RuntimeException e) {
      noPredecessor.completeExceptionally(e);
    }
  }
}
