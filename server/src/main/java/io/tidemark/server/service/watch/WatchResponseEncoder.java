package io.tidemark.server.service.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchMessage;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the messages of a watch stream as WatchResponses. Events are already serialized once for
 * all watchers, so this class only prepends the other fields. A message that is sent in parts gives
 * one result for each. Confined to one event loop.
 */
final class WatchResponseEncoder {
  private static final long INVALID_WATCH_ID = -1;

  private record Header(long revision, long term, ByteString field) {}

  private final ResponseHeaders responseHeaders;

  /** The headers of recent revisions, which all watchers of a revision share. */
  private final @Nullable Header[] headers = new @Nullable Header[64];

  WatchResponseEncoder(ResponseHeaders responseHeaders) {
    this.responseHeaders = responseHeaders;
  }

  /** Returns the bytes of a message, which must not be {@link WatchMessage.Aborted}. */
  List<ByteString> encode(WatchMessage message) {
    return switch (message) {
      case WatchMessage.Events events -> encodeEvents(events);
      case WatchMessage.Start start ->
          List.of(header(start.revision()), eventFields(start.watchId(), start.fragment()));
      case WatchMessage.Part part -> part.bytes();
      case WatchMessage.Created(long id, long revision) ->
          withHeader(revision, WatchResponse.newBuilder().setWatchId(id).setCreated(true));
      case WatchMessage.Rejected(String reason, long revision) ->
          withHeader(
              revision, cancellation(INVALID_WATCH_ID).setCreated(true).setCancelReason(reason));
      case WatchMessage.Canceled(long id, long revision) -> withHeader(revision, cancellation(id));
      case WatchMessage.Compacted(long id, long compactRevision, long revision) ->
          withHeader(revision, cancellation(id).setCompactRevision(compactRevision));
      case WatchMessage.Failed(long id, String reason, long revision) ->
          withHeader(revision, cancellation(id).setCancelReason(reason));
      case WatchMessage.Progress(long id, long revision) ->
          withHeader(revision, WatchResponse.newBuilder().setWatchId(id));
      case WatchMessage.Aborted _ ->
          throw new IllegalArgumentException("an aborted response has no encoding");
    };
  }

  private List<ByteString> encodeEvents(WatchMessage.Events message) {
    List<EncodedEvent> events = message.events();
    ByteString[] parts = new ByteString[2 + events.size()];
    parts[0] = header(message.revision());
    parts[1] = eventFields(message.watchId(), message.fragment());
    for (int i = 0; i < events.size(); i++) {
      parts[2 + i] = events.get(i).field();
    }
    return Arrays.asList(parts);
  }

  private static ByteString eventFields(long id, boolean fragment) {
    return fragment
        ? WatchResponse.newBuilder().setWatchId(id).setFragment(true).build().toByteString()
        : watchIdField(id);
  }

  /** This is all that is encoded for each watcher, and a builder would cost more than the rest. */
  private static ByteString watchIdField(long id) {
    if (id == 0) {
      return ByteString.EMPTY;
    }
    byte[] field = new byte[1 + CodedOutputStream.computeInt64SizeNoTag(id)];
    field[0] = WatchResponse.WATCH_ID_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    long rest = id;
    for (int i = 1; i < field.length; i++, rest >>>= 7) {
      field[i] = (byte) (i < field.length - 1 ? rest | 0x80 : rest);
    }
    return UnsafeByteOperations.unsafeWrap(field);
  }

  private static WatchResponse.Builder cancellation(long watchId) {
    return WatchResponse.newBuilder().setWatchId(watchId).setCanceled(true);
  }

  private ByteString header(long revision) {
    int slot = (int) (revision % headers.length);
    long term = responseHeaders.term();
    Header header = headers[slot];
    if (header == null || header.revision != revision || header.term != term) {
      header = new Header(revision, term, responseHeaders.encodeField(revision));
      headers[slot] = header;
    }
    return header.field;
  }

  private List<ByteString> withHeader(long revision, WatchResponse.Builder fields) {
    return List.of(header(revision), fields.build().toByteString());
  }
}
