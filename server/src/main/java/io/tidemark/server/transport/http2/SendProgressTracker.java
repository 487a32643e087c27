package io.tidemark.server.transport.http2;

import io.grpc.Metadata;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import io.tidemark.server.rpc.StallDetector;
import io.tidemark.server.transport.limits.ClientConnection;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * Measures how fast the client reads the responses on each stream of one HTTP/2 connection, so that
 * active streams cannot hide a stalled one. A stream whose flow-control window is exhausted
 * advances by the WINDOW_UPDATE increments that it receives. Any other stream is waiting only for
 * the socket, and advances with the bytes written on the connection.
 *
 * <p>Confined to the connection's event loop, but progress counters may be created on any thread.
 */
final class SendProgressTracker extends Http2FrameListenerDecorator {
  /**
   * Added to the headers of each gRPC call, because grpc-java does not expose a call's stream ID.
   */
  private static final AsciiString STREAM_HEADER = AsciiString.of("tidemark-stream-id");

  private static final Metadata.Key<String> STREAM_ID =
      Metadata.Key.of(STREAM_HEADER.toString(), Metadata.ASCII_STRING_MARSHALLER);

  private final Http2ConnectionHandler http2;
  private final ClientConnection connection;

  /** Key of the stream property that sums the WINDOW_UPDATE increments received for the stream. */
  private final Http2Connection.PropertyKey creditKey;

  SendProgressTracker(Http2ConnectionHandler http2, ClientConnection connection) {
    super(http2.decoder().frameListener());
    this.http2 = http2;
    this.connection = connection;
    this.creditKey = http2.connection().newKey();
  }

  /** Returns a byte count that grows while the client reads the responses of a call. */
  LongSupplier forCall(Channel callChannel, Metadata headers) {
    return forStream(
        callChannel instanceof HttpStreamChannel http ? http.streamId() : streamId(headers));
  }

  /**
   * Returns the ID of a gRPC call's HTTP/2 stream, from a header that this tracker appends to each
   * request. The last value wins, so clients cannot forge it.
   */
  static int streamId(Metadata headers) {
    return Integer.parseInt(Objects.requireNonNull(headers.get(STREAM_ID)));
  }

  private LongSupplier forStream(int streamId) {
    return new LongSupplier() {
      private long advanced;
      private long lastCredit;
      private long lastWritten;

      @Override
      public long getAsLong() {
        Http2Stream stream = http2.connection().stream(streamId);
        boolean blocked =
            stream != null && http2.encoder().flowController().windowSize(stream) <= 0;
        long granted = stream == null ? lastCredit : credit(stream);
        long written = connection.writtenBytes();
        advanced += blocked ? granted - lastCredit : written - lastWritten;
        lastCredit = granted;
        lastWritten = written;
        boolean hasUnsent =
            connection.hasUnwritten()
                || (stream != null && http2.encoder().flowController().hasFlowControlled(stream));
        return hasUnsent ? advanced : StallDetector.NOTHING_TO_TRANSFER;
      }
    };
  }

  private long credit(Http2Stream stream) {
    return Objects.requireNonNullElse(stream.<Long>getProperty(creditKey), 0L);
  }

  @Override
  public void onWindowUpdateRead(ChannelHandlerContext ctx, int streamId, int increment)
      throws Http2Exception {
    Http2Stream stream = http2.connection().stream(streamId);
    if (stream != null) {
      stream.setProperty(creditKey, credit(stream) + increment);
    }
    super.onWindowUpdateRead(ctx, streamId, increment);
  }

  /**
   * Appends the stream ID to the request headers. Netty's decoder calls this overload for every
   * HEADERS frame.
   */
  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx,
      int streamId,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean endOfStream)
      throws Http2Exception {
    headers.add(STREAM_HEADER, AsciiString.of(Integer.toString(streamId)));
    super.onHeadersRead(
        ctx, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
  }
}
