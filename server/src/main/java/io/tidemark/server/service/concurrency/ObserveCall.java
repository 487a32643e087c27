package io.tidemark.server.service.concurrency;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.v3electionpb.LeaderResponse;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.watch.model.EncodedEvent;
import java.util.List;

/**
 * One call of Observe: tells the leader's value and each new one, then those of its successor,
 * until the client goes away.
 *
 * <p>While nobody leads it watches the whole queue for the first key, else only the leader's. Every
 * step runs on a read thread, one after the other. A client that reads slowly holds up nothing but
 * its own watch, which waits while the transport has no room.
 */
final class ObserveCall implements KeyWatcher.Listener, LeaderLossMonitor.TerminableStream {
  private final LocalKvClient client;
  private final ResponseHeaders responseHeaders;
  private final ByteString prefix;
  private final Responder responder;
  private final LeaderLossMonitor leaderLossMonitor;
  private final KeyWatcher watcher;
  private boolean hasLeader;

  ObserveCall(
      LocalKvClient client,
      ResponseHeaders responseHeaders,
      ByteString name,
      Responder responder,
      LeaderLossMonitor leaderLossMonitor) {
    this.client = client;
    this.responseHeaders = responseHeaders;
    this.prefix = WaitQueueKeys.prefix(name);
    this.responder = responder;
    this.leaderLossMonitor = leaderLossMonitor;
    this.watcher = new KeyWatcher(client, client.streamAuthorizer(), this, responder::isReady);
  }

  void start() {
    responder.setOnReadyHandler(watcher::resume);
    responder.setOnDoneHandler(this::close);
    var unused =
        client
            .range(WaitQueueKeys.firstCreate(prefix))
            .thenAccept(this::onCurrentLeader)
            .exceptionally(
                failure -> {
                  CallRejectedException.report(responder, failure);
                  return null;
                });
  }

  @Override
  public void terminate(Status status) {
    responder.fail(status);
    close();
  }

  @Override
  public void onEvents(List<EncodedEvent> events) {
    for (EncodedEvent encoded : events) {
      Event event = decodeEvent(encoded);
      if (event.getType() == Event.EventType.PUT) {
        sendLeader(event.getKv(), encoded.revision());
        if (!hasLeader) {
          watchLeaderKey(event.getKv().getKey(), encoded.revision());
          return;
        }
      } else if (hasLeader) {
        watcher.stop();
        onWatchLost();
        return;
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
      watcher.start(new KeyRange(prefix, WaitQueueKeys.prefixEnd(prefix)), revision + 1, false);
      return;
    }
    sendLeader(oldest.getKvs(0), revision);
    watchLeaderKey(oldest.getKvs(0).getKey(), revision);
  }

  private void watchLeaderKey(ByteString key, long revision) {
    hasLeader = true;
    watcher.start(new KeyRange(key, ByteString.EMPTY), revision + 1, false);
  }

  private void sendLeader(KeyValue leader, long revision) {
    responder.sendMessage(
        CompositeMessage.of(
            LeaderResponse.newBuilder()
                .setHeader(responseHeaders.build(revision))
                .setKv(leader)
                .build()
                .toByteString()));
  }

  private void close() {
    watcher.close();
    leaderLossMonitor.unregister(this);
  }

  private static Event decodeEvent(EncodedEvent encoded) {
    try {
      return Event.parseFrom(encoded.bytes());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("an event of our own making is unreadable", e);
    }
  }
}
