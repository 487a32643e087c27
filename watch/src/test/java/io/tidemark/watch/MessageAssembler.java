package io.tidemark.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.mvcc.model.Change;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchMessage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Joins the parts of a stream's messages, as a client's gRPC library does. */
final class MessageAssembler {
  private WatchMessage.@Nullable Start start;
  private ByteString bytes = ByteString.EMPTY;

  /** Takes the result of a poll, and returns the message that it completes, if any. */
  @Nullable WatchMessage add(WatchMessage polled) {
    if (polled instanceof WatchMessage.Part part) {
      WatchMessage.Start started = start;
      assertNotNull(started, "a part without a start");
      bytes = bytes.concat(ByteString.copyFrom(part.bytes()));
      assertEquals(part.last(), bytes.size() >= started.size(), "the end of the message");
      return part.last() ? finish(started) : null;
    }
    if (!(polled instanceof WatchMessage.Aborted)) {
      assertNull(start, () -> polled + " between the parts of a message");
    }
    if (polled instanceof WatchMessage.Start started) {
      start = started;
      return null;
    }
    return polled;
  }

  private WatchMessage finish(WatchMessage.Start started) {
    assertEquals(started.size(), bytes.size(), "the announced size");
    List<EncodedEvent> events = new ArrayList<>();
    try {
      for (CodedInputStream in = bytes.newCodedInput(); in.readTag() != 0; ) {
        Event event = in.readMessage(Event.parser(), ExtensionRegistryLite.getEmptyRegistry());
        boolean deletion = event.getType() == Event.EventType.DELETE;
        Change change =
            new Change(deletion, event.getKv(), event.hasPrevKv() ? event.getPrevKv() : null);
        events.add(EncodedEvent.withPrevKv(change, event.getKv().getModRevision()));
      }
    } catch (IOException e) {
      throw new AssertionError("the parts are not a message", e);
    }
    start = null;
    bytes = ByteString.EMPTY;
    return new WatchMessage.Events(
        started.watchId(),
        started.revision(),
        events,
        started.fragment(),
        started.publishedNanos());
  }
}
