package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;

/**
 * Writes a response message in parts. grpc-java itself copies a whole message into network buffers
 * before it sends the first byte.
 */
@FunctionalInterface
public interface MessagePartWriter {
  /**
   * Writes whole fields of the message, after the call's response headers. May be called from any
   * thread; does not block.
   *
   * @param headers the call's request metadata
   * @param onWritten runs on the event loop when the socket has taken the bytes; never if the call
   *     ends first
   */
  void write(Metadata headers, ByteString part, Runnable onWritten);

  /** Returns the bytes that precede a message of the given size. */
  default ByteString prefix(int size) {
    return ByteString.EMPTY;
  }
}
