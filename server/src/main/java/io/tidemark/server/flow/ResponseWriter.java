package io.tidemark.server.flow;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Writes the responses of one call at the pace of its client, after the response headers. The
 * caller asks how much {@link #room} there is, adds that much, {@linkplain #send sends} it, and
 * waits until the socket has taken it. A client that does not read therefore holds one small
 * buffer, which the writer charges to the pool.
 *
 * <p>grpc-java has no such interface: it copies a whole message into network buffers before it
 * sends the first byte, and gives each message a buffer and a frame of its own.
 *
 * <p>Confined to the connection's event loop, except for {@link #sizer}.
 */
public interface ResponseWriter {
  /** The room of a call whose own flow-control window is exhausted. */
  int BLOCKED_BYTES = 1024;

  /**
   * Returns how many bytes to add now: at least {@link #BLOCKED_BYTES}, or 0 while other calls have
   * filled the connection.
   *
   * @param onRoom runs when the caller should ask again after 0; never if the call ends first
   */
  int room(Runnable onRoom);

  /**
   * Returns the thread-safe function that gives the size of whole fields of a message for {@link
   * #startMessage}. Writers of the same format return equal functions.
   */
  ToLongFunction<List<ByteString>> sizer();

  /** Adds a whole message, which is the concatenation of {@code bytes}. */
  void addMessage(List<ByteString> bytes);

  /**
   * Starts a message whose bytes follow in parts.
   *
   * @param size the sum of what the {@link #sizer} returns for its fields
   */
  void startMessage(long size);

  /** Adds the next bytes of the started message, which may be cut anywhere. */
  void addPart(List<ByteString> bytes, boolean last);

  /**
   * Writes what has been added, which may wait for {@link #flush}. The writer retains none of the
   * added objects. Nothing may be added until {@code onWritten} has run.
   *
   * @param onWritten runs when the socket has taken the bytes; perhaps never if the call ends first
   */
  void send(Runnable onWritten);

  /** Flushes what all calls of the connection have written. Must follow each {@link #send}. */
  void flush();

  /**
   * Abandons a started message, and tells the client to repeat the call, if the protocol has a way
   * to do that. Only for calls that change nothing.
   */
  default void refuse() {}
}
