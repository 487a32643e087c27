package io.tidemark.server.http;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A connection that was upgraded to the WebSocket protocol (RFC 6455). Each write is one text
 * message, without a trailing newline; {@link #end} closes the connection.
 *
 * <p>Thread: the connection's event loop.
 */
public interface WebSocket extends StreamingBody.Sink {
  /**
   * Returns the next message, or null if none has arrived. The connection is not read while
   * messages wait. A message counts against the transport's limits until the next call.
   */
  @Nullable ByteString poll();

  /** Sets the action that runs whenever a message has arrived. */
  void onMessage(Runnable action);
}
