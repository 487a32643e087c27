package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import java.util.Arrays;
import java.util.List;

/**
 * A serialized protobuf message made of parts that are written in sequence. Parts may be shared
 * with other messages.
 */
public final class CompositeMessage {

  private static final long MAX_UNSENT_MESSAGES = 24;

  private final ByteString[] parts;
  private final int size;

  private CompositeMessage(ByteString[] parts, int size) {
    this.parts = parts;
    this.size = size;
  }

  /** Serializes a message into a single part. */
  public static CompositeMessage of(MessageLite message) {
    return of(message.toByteString());
  }

  public static CompositeMessage of(List<ByteString> parts) {
    return of(parts.toArray(ByteString[]::new));
  }

  /** Wraps the array without copying it. The caller must not modify it afterwards. */
  public static CompositeMessage of(ByteString... parts) {
    long size = 0;
    for (ByteString part : parts) {
      size += part.size();
    }
    return new CompositeMessage(parts, Math.toIntExact(size));
  }

  public int size() {
    return size;
  }

  /**
   * Returns the on-ready threshold for a stream that sends this message. The call stays ready only
   * while it has few unsent ones.
   */
  public int readyThreshold() {
    return (int) Math.min(Responder.UNTRACKED_RESPONSE_BYTES, MAX_UNSENT_MESSAGES * (size() + 1L));
  }

  /** Returns the concatenation of all parts, copying as little as possible. */
  public ByteString toByteString() {
    return ByteString.copyFrom(Arrays.asList(parts));
  }

  public List<ByteString> parts() {
    return Arrays.asList(parts);
  }
}
