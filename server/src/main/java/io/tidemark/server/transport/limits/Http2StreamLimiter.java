package io.tidemark.server.transport.limits;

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
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.flow.ClientAccount;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Charges each stream of one HTTP/2 connection to the {@link CallMemoryLimiter}, from its HEADERS
 * frame until the stream is removed. A stream over the limit is rejected here, before any handler
 * retains it. The rejection is followed by RST_STREAM, because the connection would otherwise keep
 * the stream for as long as the client leaves its side open.
 *
 * <p>Confined to the connection's event loop.
 */
public final class Http2StreamLimiter extends Http2FrameListenerDecorator {
  /** The per-field overhead that HTTP/2 uses to compute header list sizes. */
  private static final int HEADER_FIELD_OVERHEAD_BYTES = 32;

  /**
   * The number of health probes per connection that may be open while the heap limit for open calls
   * is exhausted.
   */
  private static final int MAX_PROBE_STREAMS = 4;

  private final Http2ConnectionHandler http2;
  private final CallMemoryLimiter callMemory;
  private final ClientAccount client;
  private final Predicate<Http2Headers> isGrpc;
  private final Http2Connection.PropertyKey acquiredBytesKey;
  private final Set<Integer> probeStreamIds = new HashSet<>();

  private Http2StreamLimiter(
      Http2ConnectionHandler http2,
      CallMemoryLimiter callMemory,
      ClientAccount client,
      Predicate<Http2Headers> isGrpc) {
    super(http2.decoder().frameListener());
    this.http2 = http2;
    this.callMemory = callMemory;
    this.client = client;
    this.isGrpc = isGrpc;
    this.acquiredBytesKey = http2.connection().newKey();
  }

  /**
   * Installs the limiter. Must be called before the connection has any streams.
   *
   * @param client the account of the connection
   * @param isGrpc decides whether a request is rejected with a gRPC status or with an HTTP status
   */
  public static void install(
      Http2ConnectionHandler http2,
      CallMemoryLimiter callMemory,
      ClientAccount client,
      Predicate<Http2Headers> isGrpc) {
    Http2StreamLimiter limiter = new Http2StreamLimiter(http2, callMemory, client, isGrpc);
    http2.decoder().frameListener(limiter);
    http2
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamRemoved(Http2Stream stream) {
                limiter.release(stream);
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
    return stream == null || stream.getProperty(acquiredBytesKey) == null
        ? data.readableBytes() + padding
        : super.onDataRead(ctx, streamId, data, padding, endOfStream);
  }

  private boolean tryAdmit(ChannelHandlerContext ctx, int streamId, Http2Headers headers) {
    Http2Stream stream = http2.connection().stream(streamId);
    if (stream == null) {
      return true;
    }
    Long before = stream.getProperty(acquiredBytesKey);
    long bytes =
        headerBytes(headers) + (before == null ? CallMemoryLimiter.CALL_OVERHEAD_BYTES : 0);
    if (callMemory.tryAcquire(client, bytes)) {
      stream.setProperty(acquiredBytesKey, before == null ? bytes : before + bytes);
      return true;
    }
    boolean grpc = isGrpc.test(headers);
    CharSequence path = headers.path();
    boolean probe =
        !grpc && before == null && path != null && CallMemoryLimiter.isProbe(path, bytes);
    if (probe && probeStreamIds.size() < MAX_PROBE_STREAMS) {
      probeStreamIds.add(streamId);
      stream.setProperty(acquiredBytesKey, 0L);
      return true;
    }
    if (before == null) {
      rejectStream(ctx, streamId, grpc);
    } else {
      reset(ctx, streamId, Http2Error.ENHANCE_YOUR_CALM);
    }
    return false;
  }

  private void release(Http2Stream stream) {
    if (!probeStreamIds.isEmpty()) {
      probeStreamIds.remove(stream.id());
    }
    Long bytes = stream.removeProperty(acquiredBytesKey);
    if (bytes != null) {
      callMemory.release(client, bytes);
    }
  }

  private void rejectStream(ChannelHandlerContext ctx, int streamId, boolean grpc) {
    var written =
        http2
            .encoder()
            .writeHeaders(
                ctx,
                streamId,
                grpc ? grpcRejectionHeaders() : httpRejectionHeaders(),
                0,
                true,
                ctx.newPromise());
    reset(ctx, streamId, Http2Error.NO_ERROR);
  }

  /**
   * Fails a started gRPC call with "too many requests", or only resets its stream if response
   * headers were already sent.
   */
  public static void rejectCall(
      ChannelHandlerContext ctx, Http2ConnectionHandler http2, Http2Stream stream) {
    Http2Error errorCode = Http2Error.ENHANCE_YOUR_CALM;
    if (!stream.isHeadersSent()) {
      var written =
          http2
              .encoder()
              .writeHeaders(ctx, stream.id(), grpcRejectionHeaders(), 0, true, ctx.newPromise());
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
        .add("grpc-status", "8")
        .add("grpc-message", EtcdError.TOO_MANY_REQUESTS.message());
  }

  private static Http2Headers httpRejectionHeaders() {
    return new DefaultHttp2Headers().status("429");
  }

  private static long headerBytes(Http2Headers headers) {
    long bytes = 0;
    for (Map.Entry<CharSequence, CharSequence> field : headers) {
      bytes += field.getKey().length() + field.getValue().length() + HEADER_FIELD_OVERHEAD_BYTES;
    }
    return bytes;
  }
}
