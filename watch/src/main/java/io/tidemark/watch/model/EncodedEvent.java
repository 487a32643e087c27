package io.tidemark.watch.model;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A serialized event, encoded once and shared by all watchers with the same {@code prev_kv} and
 * keys-only options. Immutable.
 */
public final class EncodedEvent {
  /** The maximum size of an event's field tag and length prefix in a response. */
  private static final int ENVELOPE_BYTES = 6;

  private final ByteString bytes;
  private final long revision;

  private EncodedEvent(ByteString bytes, long revision) {
    this.bytes = bytes;
    this.revision = revision;
  }

  /** Returns the serialized {@code mvccpb.Event}. */
  public ByteString bytes() {
    return bytes;
  }

  /** Returns the event's key as a view of its bytes. Few watchers need it, so it is not stored. */
  public ByteString key() {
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
    return WireFormat.getTagFieldNumber(bytes.byteAt(0)) == Event.TYPE_FIELD_NUMBER;
  }

  /** Returns the event's mod revision. */
  public long revision() {
    return revision;
  }

  /** Returns the maximum number of bytes that the event takes in a response. */
  public long size() {
    return (long) bytes.size() + ENVELOPE_BYTES;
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
    return new EncodedEvent(event.build().toByteString(), revision);
  }
}
