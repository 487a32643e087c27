package io.tidemark.server.service.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchMessage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Turns the messages of a watch stream into WatchResponses. Events were encoded once for all
 * watchers; here they only get a tag and a length in front.
 */
final class WatchResponseEncoder implements WatchMessage.Visitor<CompositeMessage> {
  private static final long REFUSED = -1;

  private final ResponseHeaders headers;

  WatchResponseEncoder(ResponseHeaders headers) {
    this.headers = headers;
  }

  /** The term that a reply made now names. */
  long term() {
    return headers.term();
  }

  CompositeMessage of(WatchMessage message) {
    return message.accept(this);
  }

  @Override
  public CompositeMessage created(WatchMessage.Created message) {
    return plain(
        message, WatchResponse.newBuilder().setWatchId(message.watchId()).setCreated(true));
  }

  @Override
  public CompositeMessage rejected(WatchMessage.Rejected message) {
    return plain(
        message,
        WatchResponse.newBuilder()
            .setWatchId(REFUSED)
            .setCreated(true)
            .setCanceled(true)
            .setCancelReason(message.reason()));
  }

  @Override
  public CompositeMessage canceled(WatchMessage.Canceled message) {
    return plain(
        message, WatchResponse.newBuilder().setWatchId(message.watchId()).setCanceled(true));
  }

  @Override
  public CompositeMessage compacted(WatchMessage.Compacted message) {
    return plain(
        message,
        WatchResponse.newBuilder()
            .setWatchId(message.watchId())
            .setCanceled(true)
            .setCompactRevision(message.compactRevision()));
  }

  @Override
  public CompositeMessage failed(WatchMessage.Failed message) {
    return plain(
        message,
        WatchResponse.newBuilder()
            .setWatchId(message.watchId())
            .setCanceled(true)
            .setCancelReason(message.reason()));
  }

  @Override
  public CompositeMessage progress(WatchMessage.Progress message) {
    return plain(message, WatchResponse.newBuilder().setWatchId(message.watchId()));
  }

  @Override
  public CompositeMessage events(WatchMessage.Events message) {
    List<EncodedEvent> events = message.events();
    List<ByteString> pieces = new ArrayList<>(2 * events.size() + 2);
    pieces.add(headers.field(message.revision()));
    ByteString fields =
        WatchResponse.newBuilder()
            .setWatchId(message.watchId())
            .setFragment(message.fragment())
            .build()
            .toByteString();
    if (!fields.isEmpty()) {
      pieces.add(fields);
    }
    for (EncodedEvent event : events) {
      pieces.add(tagAndLength(event.bytes().size()));
      pieces.add(event.bytes());
    }
    return CompositeMessage.of(pieces);
  }

  private CompositeMessage plain(WatchMessage message, WatchResponse.Builder fields) {
    return CompositeMessage.of(headers.field(message.revision()), fields.build().toByteString());
  }

  private static ByteString tagAndLength(int size) {
    byte[] bytes = new byte[1 + CodedOutputStream.computeUInt32SizeNoTag(size)];
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(bytes);
      out.writeTag(WatchResponse.EVENTS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(size);
      out.flush();
    } catch (IOException e) {
      throw new IllegalStateException("an array of the right size was too small", e);
    }
    return UnsafeByteOperations.unsafeWrap(bytes);
  }
}
