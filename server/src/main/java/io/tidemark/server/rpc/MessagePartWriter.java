package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * Writes the responses of one call, after its response headers, in other units than grpc-java does:
 * part of a message, or many messages together. grpc-java copies a whole message into network
 * buffers before it sends the first byte, and gives each message a buffer and a frame of its own.
 */
public interface MessagePartWriter {
  /**
   * Writes and flushes whole fields of a message. May be called from any thread; does not block.
   *
   * @param onWritten runs on the event loop when the socket has taken the bytes; never if the call
   *     ends first
   */
  void write(ByteString part, Runnable onWritten);

  /**
   * Writes whole messages, which may wait for {@link #flush}. Must be called on the event loop, and
   * not again before {@code onWritten} has run.
   */
  void writeMessages(List<CompositeMessage> messages, Runnable onWritten);

  /** Flushes what all calls of the connection have written. Must be called on the event loop. */
  default void flush() {}

  /** Returns the bytes that precede a message of the given size. */
  default ByteString prefix(int size) {
    return ByteString.EMPTY;
  }
}
