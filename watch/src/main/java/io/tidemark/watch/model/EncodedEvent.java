package io.tidemark.watch.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A serialized event, encoded once and shared by all watchers with the same {@code prev_kv} and
 * keys-only options. It can also be a {@linkplain #concat concatenation} of events. Immutable.
 */
public final class EncodedEvent {

  /** The number of the field {@code WatchResponse.events}. */
  private static final int EVENTS_FIELD_NUMBER = 11;

  private final ByteString field;
  private final long revision;
  private final int count;

  private EncodedEvent(ByteString field, long revision, int count) {
    this.field = field;
    this.revision = revision;
    this.count = count;
  }

  /**
   * Copies one or more single events of the same revision into one array, because the objects of a
   * small event take several times its bytes. {@link #key} and {@link #isDelete} of the result
   * describe its first event.
   */
  public static EncodedEvent concat(List<EncodedEvent> events) {
    if (events.size() == 1) {
      return events.get(0);
    }
    ByteBuffer fields = ByteBuffer.allocate(events.stream().mapToInt(e -> e.field.size()).sum());
    events.forEach(event -> event.field.copyTo(fields));
    return new EncodedEvent(
        UnsafeByteOperations.unsafeWrap(fields.array()), events.get(0).revision, events.size());
  }

  /** Returns the number of events, which is 1 unless this is a concatenation. */
  public int count() {
    return count;
  }

  /** Parses the {@link #count} events. */
  public List<Event> decode() {
    try {
      List<Event> events = new ArrayList<>(count);
      CodedInputStream in = field.newCodedInput();
      while (in.readTag() != 0) {
        events.add(in.readMessage(Event.parser(), ExtensionRegistryLite.getEmptyRegistry()));
      }
      return events;
    } catch (IOException e) {
      throw new IllegalStateException("failed to parse an encoded event", e);
    }
  }

  /** Returns the event as a field of a {@code WatchResponse}, with its tag and length. */
  public ByteString field() {
    return field;
  }

  /** Returns the size of the tag and of the varint that follows it. */
  private int offset() {
    int last = 1;
    while (field.byteAt(last) < 0) {
      last++;
    }
    return last + 1;
  }

  /** Returns the event's key as a view of its bytes. Few watchers need it, so it is not stored. */
  public ByteString key() {
    ByteString bytes = field.substring(offset());
    try {
      CodedInputStream in = bytes.newCodedInput();
      for (int tag = in.readTag();
          WireFormat.getTagFieldNumber(tag) != Event.KV_FIELD_NUMBER;
          tag = in.readTag()) {
        in.skipField(tag);
      }
      in.readRawVarint32(); // the length of the key-value
      in.readTag(); // the key is its first field, and is never empty
      int size = in.readRawVarint32();
      return bytes.substring(in.getTotalBytesRead(), in.getTotalBytesRead() + size);
    } catch (IOException e) {
      throw new IllegalStateException("failed to parse an encoded event", e);
    }
  }

  /** Returns whether this is a delete. A put has the default type, which is not serialized. */
  public boolean isDelete() {
    return WireFormat.getTagFieldNumber(field.byteAt(offset())) == Event.TYPE_FIELD_NUMBER;
  }

  /** Returns the event's mod revision. */
  public long revision() {
    return revision;
  }

  /** Returns the number of bytes that the event takes in a response. */
  public long size() {
    return field.size();
  }

  public static EncodedEvent withoutPrevKv(Change change, long revision) {
    return encode(change, null, revision);
  }

  public static EncodedEvent withPrevKv(Change change, long revision) {
    return encode(change, change.previous(), revision);
  }

  private static EncodedEvent encode(Change change, @Nullable KeyValue previous, long revision) {
    Event.Builder event =
        Event.newBuilder()
            .setType(change.deletion() ? Event.EventType.DELETE : Event.EventType.PUT)
            .setKv(change.current());
    if (previous != null) {
      event.setPrevKv(previous);
    }
    Event built = event.build();
    byte[] field = new byte[CodedOutputStream.computeMessageSize(EVENTS_FIELD_NUMBER, built)];
    try {
      CodedOutputStream.newInstance(field).writeMessage(EVENTS_FIELD_NUMBER, built);
    } catch (IOException e) {
      throw new IllegalStateException("failed to encode an event into an exactly sized buffer", e);
    }
    return new EncodedEvent(UnsafeByteOperations.unsafeWrap(field), revision, 1);
  }
}
