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
     * @param onWritten runs on the event loop when the write has completed or failed
     */
    void write(ByteString chunk, Runnable onWritten);

    /** Ends the body. */
    void end();
  }
}
