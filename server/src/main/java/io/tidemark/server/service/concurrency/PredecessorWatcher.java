package io.tidemark.server.service.concurrency;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchAuthorizer;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A place in a queue. Watches the one key that stands before it, and looks again when that is gone:
 * so whoever leaves the queue wakes one other, however many wait.
 *
 * <p>This member's own state is enough: it holds the key that waits, so also every older one, and
 * shows nothing deleted that isn't.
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
    // Events only wake the call, which then reads the queue with the client's permissions.
    this.keyWatcher = new KeyWatcher(client, WatchAuthorizer.ALLOW_ALL, this, () -> true);
  }

  /**
   * Takes a place.
   *
   * @param createRevision the create revision of the key that waits; this member has applied it
   */
  static PredecessorWatcher start(LocalKvClient client, ByteString prefix, long createRevision) {
    PredecessorWatcher watcher = new PredecessorWatcher(client, prefix, createRevision);
    client.executor().execute(watcher::checkPredecessor);
    return watcher;
  }

  /** Completes when no older key is left, or fails with {@link CallRejectedException}. */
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

  /** Gives the place up. */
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
