package io.tidemark.server.service.watch;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchMessage;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes the messages of a watch stream as WatchResponses. Events are already serialized once for
 * all watchers, so this class only prepends the other fields.
 */
record WatchResponseEncoder(ResponseHeaders responseHeaders)
    implements WatchMessage.Visitor<CompositeMessage> {
  private static final long INVALID_WATCH_ID = -1;

  /** Appends the responses for a message. */
  void encode(WatchMessage message, List<CompositeMessage> responses) {
    if (message instanceof WatchMessage.Events batch) {
      for (WatchMessage.Events response : batch.responses()) {
        responses.add(events(response));
      }
    } else {
      responses.add(message.accept(this));
    }
  }

  @Override
  public CompositeMessage created(WatchMessage.Created message) {
    return withHeader(
        message, WatchResponse.newBuilder().setWatchId(message.watchId()).setCreated(true));
  }

  @Override
  public CompositeMessage rejected(WatchMessage.Rejected message) {
    return withHeader(
        message,
        WatchResponse.newBuilder()
            .setWatchId(INVALID_WATCH_ID)
            .setCreated(true)
            .setCanceled(true)
            .setCancelReason(message.reason()));
  }

  @Override
  public CompositeMessage canceled(WatchMessage.Canceled message) {
    return withHeader(
        message, WatchResponse.newBuilder().setWatchId(message.watchId()).setCanceled(true));
  }

  @Override
  public CompositeMessage compacted(WatchMessage.Compacted message) {
    return withHeader(
        message,
        WatchResponse.newBuilder()
            .setWatchId(message.watchId())
            .setCanceled(true)
            .setCompactRevision(message.compactRevision()));
  }

  @Override
  public CompositeMessage failed(WatchMessage.Failed message) {
    return withHeader(
        message,
        WatchResponse.newBuilder()
            .setWatchId(message.watchId())
            .setCanceled(true)
            .setCancelReason(message.reason()));
  }

  @Override
  public CompositeMessage progress(WatchMessage.Progress message) {
    return withHeader(message, WatchResponse.newBuilder().setWatchId(message.watchId()));
  }

  @Override
  public CompositeMessage events(WatchMessage.Events message) {
    List<EncodedEvent> events = message.events();
    List<ByteString> parts = new ArrayList<>(events.size() + 2);
    parts.add(responseHeaders.encodeField(message.revision()));
    ByteString fields =
        WatchResponse.newBuilder()
            .setWatchId(message.watchId())
            .setFragment(message.fragment())
            .build()
            .toByteString();
    if (!fields.isEmpty()) {
      parts.add(fields);
    }
    for (EncodedEvent event : events) {
      parts.add(event.field());
    }
    return CompositeMessage.of(parts);
  }

  private CompositeMessage withHeader(WatchMessage message, WatchResponse.Builder fields) {
    return CompositeMessage.of(
        responseHeaders.encodeField(message.revision()), fields.build().toByteString());
  }
}
