package io.tidemark.server.transport.http2;

import io.grpc.Attributes;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import io.tidemark.server.flow.CallKind;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.ClientConnection;
import io.tidemark.server.rpc.ConnectionOwners;
import io.tidemark.server.rpc.MethodRegistry;
import java.util.Map;
import java.util.Objects;

/**
 * Charges each stream of one HTTP/2 connection to the pool, with its headers, from its HEADERS
 * frame until it is removed. Once the connection has been evicted, no frame reaches a handler.
 *
 * <p>Confined to the connection's event loop.
 */
final class Http2StreamLimiter extends Http2FrameListenerDecorator {
  /** The per-field overhead that HTTP/2 uses to compute header list sizes. */
  private static final int HEADER_FIELD_OVERHEAD_BYTES = 32;

  /** What the connection's tables keep for the most streams that it has had, per stream. */
  private static final int STREAM_SLOT_BYTES = 48;

  /** A longer path is not converted to a string, which its header would retain. */
  private static final int MAX_KNOWN_PATH = 256;

  private final Http2ConnectionHandler http2;
  private final Http2Backpressure backpressure;
  private final ClientConnection connection;
  private final MethodRegistry methods;
  private final Attributes attributes;
  private final ListenerMode mode;
  private final Http2Connection.PropertyKey callKey;

  record Call(CharSequence path, boolean longLived, Charge charge) {}

  /**
   * Creates the limiter of a connection that has no streams yet.
   *
   * @param attributes the attributes of the connection's gRPC calls
   * @param callKey the key of the stream property in which this limiter stores the {@link Call}
   */
  Http2StreamLimiter(
      Http2ConnectionHandler http2,
      Http2Backpressure backpressure,
      ClientConnection connection,
      MethodRegistry methods,
      Attributes attributes,
      Http2Connection.PropertyKey callKey,
      ListenerMode mode) {
    super(http2.decoder().frameListener());
    this.http2 = http2;
    this.backpressure = backpressure;
    this.connection = connection;
    this.methods = methods;
    this.attributes = attributes;
    this.callKey = callKey;
    this.mode = mode;
    http2
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamRemoved(Http2Stream stream) {
                Call call = stream.removeProperty(callKey);
                if (call != null) {
                  call.charge.release();
                  if (!call.longLived) {
                    backpressure.onShortCallClosed(stream);
                  }
                }
              }

              @Override
              public void onStreamHalfClosed(Http2Stream stream) {
                Call call = stream.getProperty(callKey);
                if (call != null && !call.longLived) {
                  backpressure.onShortCallReceived(stream);
                }
              }
            });
  }

  /** Only this overload is overridden, because Netty's decoder calls it for every HEADERS frame. */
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
    Http2Stream stream = http2.connection().stream(streamId);
    if (stream != null) {
      charge(ctx, stream, headers);
    }
    if (!connection.memory().isClosed()) {
      super.onHeadersRead(
          ctx, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    Http2Stream stream = http2.connection().stream(streamId);
    backpressure.onData(ctx);
    return stream == null || stream.getProperty(callKey) == null || connection.memory().isClosed()
        ? data.readableBytes() + padding
        : super.onDataRead(ctx, streamId, data, padding, endOfStream);
  }

  private void charge(ChannelHandlerContext ctx, Http2Stream stream, Http2Headers headers) {
    Call call = stream.getProperty(callKey);
    if (call != null) { // trailers
      call.charge.add(headerBytes(headers));
      return;
    }
    boolean grpc = mode.isGrpc(headers);
    if (grpc) {
      // Netty's headers for gRPC accept only AsciiString names.
      ConnectionOwners.onCall(
          methods, connection, name -> headers.get(AsciiString.of(name)), attributes);
    }
    CharSequence path = Objects.requireNonNullElse(headers.path(), "");
    CallKind kind = path.length() > MAX_KNOWN_PATH ? CallKind.SHORT : CallKind.of(path.toString());
    call = new Call(path, kind.longLived(), connection.memory().newCharge());
    stream.setProperty(callKey, call);
    call.charge.set((grpc ? kind.heapBytes() : CallKind.HTTP_HEAP_BYTES) + headerBytes(headers));
    connection.onDecoderBytes((long) http2.connection().numActiveStreams() * STREAM_SLOT_BYTES);
    if (!call.longLived) {
      backpressure.onShortCallOpened(ctx);
      if (!stream.state().remoteSideOpen()) {
        backpressure.onShortCallReceived(stream);
      }
    }
  }

  private static long headerBytes(Http2Headers headers) {
    long bytes = CallKind.fieldOverheadBytes(headers.size());
    for (Map.Entry<CharSequence, CharSequence> field : headers) {
      bytes += field.getKey().length() + field.getValue().length() + HEADER_FIELD_OVERHEAD_BYTES;
    }
    return bytes;
  }
}
