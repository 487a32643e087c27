package io.tidemark.server.service.concurrency;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.server.request.StreamTerminator;
import io.tidemark.server.rpc.Responder;
import io.tidemark.watch.model.EncodedEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One Observe call. Streams the values of the election's leader and its successors until the client
 * disconnects.
 *
 * <p>While there is no leader, the call watches the whole prefix for the first key; otherwise it
 * watches only the leader's key. All steps run sequentially on read threads. Backpressure from a
 * slow client pauses only this call's watch.
 */
final class ObserveCall implements KeyWatcher.Listener, StreamTerminator.TerminableStream {
  private final LocalKvClient client;

  private final ByteString prefix;
  private final Responder responder;
  private final StreamTerminator streamTerminator;
  private final KeyWatcher watcher;
  private boolean hasLeader;

  /** Reads the value again that could not be sent; null unless the call waits to send one. */
  @GuardedBy("this")
  private @Nullable Runnable retry;

  ObserveCall(LocalKvClient client, ByteString name, StreamTerminator streamTerminator) {
    this.client = client;

    this.prefix = WaitQueueKeys.prefix(name);
    this.responder = client.call();
    this.streamTerminator = streamTerminator;
    this.watcher = new KeyWatcher(client, client.streamAuthorizer(), this, responder::isReady);
  }

  void start() {
    responder.onDone(this::close);
    CallRejectedException.reportFailure(
        responder,
        client.range(WaitQueueKeys.firstCreate(prefix)).thenAccept(this::onCurrentLeader));
  }

  @Override
  public void terminate(Status status) {
    responder.fail(status);
    close();
  }

  @Override
  public void onEvents(List<EncodedEvent> events) {
    for (EncodedEvent encoded : events) {
      for (Event event : encoded.decode()) {
        if (event.getType() == Event.EventType.PUT) {
          long revision = encoded.revision();
          KeyRange watched =
              hasLeader
                  ? new KeyRange(event.getKv().getKey(), ByteString.EMPTY)
                  : KeyRange.prefix(prefix);
          if (!trySend(event.getKv(), revision, () -> watcher.start(watched, revision, false))) {
            return;
          }
          if (!hasLeader) {
            watchLeaderKey(event.getKv().getKey(), revision);
            return;
          }
        } else if (hasLeader) {
          watcher.stop();
          onWatchLost();
          return;
        }
      }
    }
  }

  @Override
  public void onWatchLost() {
    try {
      onCurrentLeader(client.serializableRange(WaitQueueKeys.firstCreate(prefix)));
    } catch (RuntimeException e) {
      CallRejectedException.report(responder, e);
    }
  }

  @Override
  public void onRejected(CallRejectedException cause) {
    CallRejectedException.report(responder, cause);
  }

  private void onCurrentLeader(RangeResponse oldest) {
    long revision = oldest.getHeader().getRevision();
    if (oldest.getKvsCount() == 0) {
      hasLeader = false;
      watcher.start(KeyRange.prefix(prefix), revision + 1, false);
      return;
    }
    if (trySend(oldest.getKvs(0), revision, this::onWatchLost)) {
      watchLeaderKey(oldest.getKvs(0).getKey(), revision);
    }
  }

  private void watchLeaderKey(ByteString key, long revision) {
    hasLeader = true;
    watcher.start(new KeyRange(key, ByteString.EMPTY), revision + 1, false);
  }

  /** Sends a value, or drops it, stops the watch and runs {@code onCapacity} later. */
  private synchronized boolean trySend(KeyValue leader, long revision, Runnable onCapacity) {
    if (responder.isReady()) {
      client.sendLeader(leader, revision, this::resume);
      return true;
    }
    watcher.stop();
    retry = onCapacity;
    return false;
  }

  private synchronized void resume() {
    if (retry == null) {
      watcher.resume();
    } else {
      client.executor().execute(retry);
      retry = null;
    }
  }

  private void close() {
    watcher.close();
    streamTerminator.unregister(this);
  }
}
