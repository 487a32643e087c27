package io.tidemark.server.transport.http2;

import io.grpc.Attributes;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Limit;
import io.tidemark.server.rpc.Budget;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.server.transport.limits.CallKind;
import io.tidemark.server.transport.limits.ClientConnection;
import io.tidemark.server.transport.limits.TransportLimits;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Classifies each stream of one HTTP/2 connection, and charges its headers and a fixed overhead to
 * its client's share of {@link TransportLimits#maxPoolBytes}, from its HEADERS frame until the
 * stream is removed. A stream over the limit is rejected here, before any handler retains it. The
 * rejection is followed by RST_STREAM, because the connection would otherwise keep the stream for
 * as long as the client leaves its side open.
 *
 * <p>Confined to the connection's event loop.
 */
final class Http2StreamLimiter extends Http2FrameListenerDecorator {
  /** The per-field overhead that HTTP/2 uses to compute header list sizes. */
  private static final int HEADER_FIELD_OVERHEAD_BYTES = 32;

  /** A longer path is not converted to a string, which its header would retain. */
  private static final int MAX_KNOWN_PATH = 256;

  private final Http2ConnectionHandler http2;
  private final Http2Backpressure backpressure;
  private final ClientConnection connection;
  private final Attributes attributes;
  private final ListenerMode mode;
  private final Http2Connection.PropertyKey callKey;

  /** An admitted stream. */
  record Call(Flow flow, CharSequence path, boolean longLived, Budget.Permit permit) {}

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
      Attributes attributes,
      Http2Connection.PropertyKey callKey,
      ListenerMode mode) {
    super(http2.decoder().frameListener());
    this.http2 = http2;
    this.backpressure = backpressure;
    this.connection = connection;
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
                  call.permit.release();
                  backpressure.onStreamClosed(call.longLived);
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
    if (tryAdmit(ctx, streamId, headers)) {
      super.onHeadersRead(
          ctx, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
    }
  }

  /**
   * Discards the DATA frames of a rejected stream, which may still arrive until the reset is
   * written.
   */
  @Override
  public int onDataRead(
      ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    Http2Stream stream = http2.connection().stream(streamId);
    backpressure.onData(ctx);
    return stream == null || stream.getProperty(callKey) == null
        ? data.readableBytes() + padding
        : super.onDataRead(ctx, streamId, data, padding, endOfStream);
  }

  private boolean tryAdmit(ChannelHandlerContext ctx, int streamId, Http2Headers headers) {
    Http2Stream stream = http2.connection().stream(streamId);
    if (stream == null) {
      return true;
    }
    Call call = stream.getProperty(callKey);
    if (call != null) { // trailers
      boolean admitted = call.permit.tryAdd(headerBytes(headers));
      if (!admitted) {
        call.flow.client().recordRejection(Limit.CLIENT_MEMORY);
        reset(ctx, streamId, Http2Error.ENHANCE_YOUR_CALM);
      }
      return admitted;
    }
    boolean grpc = mode.isGrpc(headers);
    // Netty's headers for gRPC accept only AsciiString names.
    Function<String, @Nullable CharSequence> header = name -> headers.get(AsciiString.of(name));
    Flow flow = grpc ? connection.classify(header, attributes) : connection.classifyHttp(header);
    CharSequence path = Objects.requireNonNullElse(headers.path(), "");
    CallKind kind = path.length() > MAX_KNOWN_PATH ? CallKind.SHORT : CallKind.of(path.toString());
    boolean essential = kind.essential() || connection.hasInvalidToken(flow, header);
    long bytes = (grpc ? kind.heapBytes() : CallKind.HTTP_HEAP_BYTES) + headerBytes(headers);
    Budget.Permit permit = connection.tryOpenCall(flow, kind.longLived(), essential, bytes);
    if (permit == null) {
      rejectStream(ctx, streamId, grpc);
      return false;
    }
    stream.setProperty(callKey, new Call(flow, path, kind.longLived(), permit));
    backpressure.onStreamOpened(ctx, headers, grpc, kind.longLived());
    return true;
  }

  private void rejectStream(ChannelHandlerContext ctx, int streamId, boolean grpc) {
    Http2Headers status = grpc ? grpcRejectionHeaders() : new DefaultHttp2Headers().status("429");
    var written = http2.encoder().writeHeaders(ctx, streamId, status, 0, true, ctx.newPromise());
    reset(ctx, streamId, Http2Error.NO_ERROR);
  }

  /** Fails a started gRPC call with "too many requests". */
  static void rejectCall(
      ChannelHandlerContext ctx, Http2ConnectionHandler http2, Http2Stream stream) {
    Http2Error errorCode = Http2Error.ENHANCE_YOUR_CALM;
    if (!stream.isTrailersSent() && !http2.encoder().flowController().hasFlowControlled(stream)) {
      Http2Headers status =
          stream.isHeadersSent() ? grpcRejectionTrailers() : grpcRejectionHeaders();
      var written =
          http2.encoder().writeHeaders(ctx, stream.id(), status, 0, true, ctx.newPromise());
      errorCode = Http2Error.NO_ERROR;
    }
    var reset = http2.resetStream(ctx, stream.id(), errorCode.code(), ctx.newPromise());
  }

  private void reset(ChannelHandlerContext ctx, int streamId, Http2Error errorCode) {
    var written = http2.resetStream(ctx, streamId, errorCode.code(), ctx.newPromise());
  }

  private static Http2Headers grpcRejectionHeaders() {
    return new DefaultHttp2Headers()
        .status("200")
        .add("content-type", "application/grpc")
        .add(grpcRejectionTrailers());
  }

  private static Http2Headers grpcRejectionTrailers() {
    Status status = RpcStatus.of(EtcdError.TOO_MANY_REQUESTS);
    return new DefaultHttp2Headers()
        .addInt("grpc-status", status.getCode().value())
        .add("grpc-message", status.getDescription());
  }

  private static long headerBytes(Http2Headers headers) {
    long bytes = ClientConnection.fieldOverheadBytes(headers.size());
    for (Map.Entry<CharSequence, CharSequence> field : headers) {
      bytes += field.getKey().length() + field.getValue().length() + HEADER_FIELD_OVERHEAD_BYTES;
    }
    return bytes;
  }
}
