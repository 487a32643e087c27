package io.tidemark.server.http;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A connection that was upgraded to the WebSocket protocol (RFC 6455). Messages are sent as text,
 * with one frame for each write and without a trailing newline; {@link #end} closes the connection.
 *
 * <p>Confined to the connection's event loop.
 */
public interface WebSocket extends StreamingBody.Sink {
  /**
   * Returns the next message, or null if none has arrived. The transport stops reading the
   * connection while messages are queued. The returned message counts against the transport's
   * memory limits until the next call.
   */
  @Nullable ByteString poll();

  /** Sets the callback that runs whenever a message arrives. */
  void onMessage(Runnable action);
}
