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
  private final LocalKvClient steps;
  private final ByteString prefix;
  private final long revision;
  private final KeyWatcher watch;
  private final CompletableFuture<Void> comes = new CompletableFuture<>();

  private PredecessorWatcher(LocalKvClient steps, ByteString prefix, long revision) {
    this.steps = steps;
    this.prefix = prefix;
    this.revision = revision;
    // Events only wake the call, which then reads the queue with the client's permissions.
    this.watch = new KeyWatcher(steps, WatchAuthorizer.ALLOW_ALL, this, () -> true);
  }

  /**
   * Takes a place.
   *
   * @param revision the create revision of the key that waits; this member has applied it
   */
  static PredecessorWatcher at(LocalKvClient steps, ByteString prefix, long revision) {
    PredecessorWatcher turn = new PredecessorWatcher(steps, prefix, revision);
    steps.lane().execute(turn::look);
    return turn;
  }

  /** Completes when no older key is left, or fails with {@link CallRejectedException}. */
  CompletableFuture<Void> comes() {
    return comes;
  }

  @Override
  public void events(List<EncodedEvent> events) {
    watch.stop();
    look();
  }

  @Override
  public void lost() {
    look();
  }

  @Override
  public void refused(CallRejectedException why) {
    comes.completeExceptionally(why);
  }

  /** Gives the place up. */
  @Override
  public void close() {
    watch.close();
  }

  private void look() {
    try {
      RangeResponse before = steps.here(WaitQueueKeys.before(prefix, revision));
      if (before.getKvsCount() == 0) {
        comes.complete(null);
        return;
      }
      watch.start(
          new KeyRange(before.getKvs(0).getKey(), ByteString.EMPTY),
          before.getHeader().getRevision() + 1,
          true);
    } catch (RuntimeException e) {
      comes.completeExceptionally(e);
    }
  }
}
