package io.tidemark.server.http;

import com.google.protobuf.ByteString;

/**
 * A response body that is produced incrementally while it is sent. Called on the connection's event
 * loop.
 */
@FunctionalInterface
public interface StreamingBody {
  /**
   * Starts producing the body. Called once, after the response headers have been queued for
   * writing.
   */
  void start(Sink sink);

  /** Receives the chunks of a streaming body. Confined to the connection's event loop. */
  interface Sink {
    /**
     * Sends a chunk. The sink's queue is unbounded, so the producer must apply backpressure by
     * tracking its unwritten bytes.
     *
     * @param last whether the chunk ends a message
     * @param onWritten runs on the event loop when the write has completed or failed
     */
    void write(ByteString chunk, boolean last, Runnable onWritten);

    /**
     * Announces the size of a message that takes several writes.
     *
     * @return whether the sink relies on it, so that the message must have exactly that size
     */
    default boolean beginMessage(long bytes) {
      return false;
    }

    /**
     * Closes the connection or resets the stream, which tells the client that the body is
     * incomplete.
     */
    void abort();

    /** Ends the body. */
    void end();
  }
}
