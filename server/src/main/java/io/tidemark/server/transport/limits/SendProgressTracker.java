package io.tidemark.server.transport.limits;

import io.grpc.Metadata;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * Measures whether the client takes the responses of each stream of one HTTP/2 connection, so that
 * other streams cannot hide a stalled one. A stream whose flow-control window is used up advances
 * by the WINDOW_UPDATE frames that it gets. Any other stream only waits for its turn on the socket,
 * and advances with the connection.
 *
 * <p>Thread: the connection's event loop; a measure may be created on any thread.
 */
public final class SendProgressTracker extends Http2FrameListenerDecorator {
  /** Added to the headers of each gRPC call: grpc-java does not tell a call its stream. */
  private static final AsciiString STREAM_HEADER = AsciiString.of("tidemark-stream-id");

  private static final Metadata.Key<String> STREAM_ID =
      Metadata.Key.of(STREAM_HEADER.toString(), Metadata.ASCII_STRING_MARSHALLER);

  private final Http2ConnectionHandler http2;
  private final boolean grpc;
  private final LongSupplier writtenBytes;

  /** The sum of a stream's window increments. */
  private final Http2Connection.PropertyKey credit;

  private SendProgressTracker(
      Http2ConnectionHandler http2, boolean grpc, LongSupplier writtenBytes) {
    super(http2.decoder().frameListener());
    this.http2 = http2;
    this.grpc = grpc;
    this.writtenBytes = writtenBytes;
    this.credit = http2.connection().newKey();
  }

  /** Observes a connection that has no streams yet and has written {@code writtenBytes}. */
  public static SendProgressTracker install(
      Http2ConnectionHandler http2, boolean grpc, LongSupplier writtenBytes) {
    SendProgressTracker progress = new SendProgressTracker(http2, grpc, writtenBytes);
    http2.decoder().frameListener(progress);
    return progress;
  }

  /** The measure of a gRPC call. The last value of a header counts, so no client can forge it. */
  public LongSupplier ofCall(Metadata headers) {
    String id = headers.get(STREAM_ID);
    return id == null ? writtenBytes : ofStream(Integer.parseInt(id));
  }

  /** A count of bytes that grows while the stream advances. */
  public LongSupplier ofStream(int id) {
    return new LongSupplier() {
      private long advanced;
      private long lastCredit;
      private long lastWritten;

      @Override
      public long getAsLong() {
        Http2Stream stream = http2.connection().stream(id);
        boolean blocked =
            stream != null && http2.encoder().flowController().windowSize(stream) <= 0;
        long granted = stream == null ? lastCredit : credit(stream);
        long written = writtenBytes.getAsLong();
        advanced += blocked ? granted - lastCredit : written - lastWritten;
        lastCredit = granted;
        lastWritten = written;
        return advanced;
      }
    };
  }

  private long credit(Http2Stream stream) {
    return Objects.requireNonNullElse(stream.<Long>getProperty(credit), 0L);
  }

  @Override
  public void onWindowUpdateRead(ChannelHandlerContext ctx, int id, int increment)
      throws Http2Exception {
    Http2Stream stream = http2.connection().stream(id);
    if (stream != null) {
      stream.setProperty(credit, credit(stream) + increment);
    }
    super.onWindowUpdateRead(ctx, id, increment);
  }

  /** Netty's decoder calls this overload for every HEADERS frame. */
  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx,
      int id,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean end)
      throws Http2Exception {
    if (grpc) {
      headers.add(STREAM_HEADER, AsciiString.of(Integer.toString(id)));
    }
    super.onHeadersRead(ctx, id, headers, dependency, weight, exclusive, padding, end);
  }
}
