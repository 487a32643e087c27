package io.tidemark.server.transport.http2;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.tidemark.common.net.EventLoops;
import io.tidemark.server.flow.ConnectionLimiter;
import java.util.function.Consumer;

/**
 * Routes each stream of an HTTP/2 connection by its content type, so that a proxy can send gRPC
 * calls and HTTP requests over one connection. gRPC frames pass through unchanged to grpc-netty,
 * which owns the connection. Any other stream gets an {@link HttpStreamChannel}.
 *
 * <p>Confined to the connection's event loop.
 */
final class Http2StreamRouter extends Http2FrameListenerDecorator {
  private final Http2ConnectionHandler http2;
  private final ListenerMode mode;
  private final Consumer<Channel> httpInitializer;
  private final Http2Connection.PropertyKey channelKey;

  /**
   * Creates the router of a connection that has no streams yet.
   *
   * @param httpInitializer adds the handlers to the channel of an HTTP request
   */
  Http2StreamRouter(
      Http2ConnectionHandler http2, ListenerMode mode, Consumer<Channel> httpInitializer) {
    super(http2.decoder().frameListener());
    this.http2 = http2;
    this.mode = mode;
    this.httpInitializer = httpInitializer;
    this.channelKey = http2.connection().newKey();
    http2
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                HttpStreamChannel channel = stream.removeProperty(channelKey);
                if (channel != null) {
                  var unused = channel.close();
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
    HttpStreamChannel channel = stream.getProperty(channelKey);
    if (channel != null) {
      channel.receive(new DefaultHttp2HeadersFrame(headers, endOfStream));
    } else if (headers.method() == null) {
      throw Http2Exception.streamError(
          streamId, Http2Error.PROTOCOL_ERROR, "missing :method, or trailers in a gRPC request");
    } else if (!mode.isGrpc(headers)) {
      startHttpRequest(ctx, stream, headers, endOfStream);
    } else if (ConnectionLimiter.isOverflow(ctx.channel())) {
      EventLoops.closeNow(ctx.channel());
    } else {
      StreamIdHeader.add(headers, streamId);
      super.onHeadersRead(
          ctx, streamId, headers, dependency, weight, exclusive, padding, endOfStream);
    }
  }

  private void startHttpRequest(
      ChannelHandlerContext ctx, Http2Stream stream, Http2Headers headers, boolean endOfStream) {
    if (mode == ListenerMode.GRPC) {
      Http2Headers rejection =
          new DefaultHttp2Headers()
              .status("415")
              .add(HttpHeaderNames.CONTENT_TYPE, ListenerMode.GRPC_CONTENT_TYPE)
              .add("grpc-status", "3")
              .add("grpc-message", "invalid gRPC request content-type: use application/grpc");
      var unused =
          http2.encoder().writeHeaders(ctx, stream.id(), rejection, 0, true, ctx.newPromise());
      return;
    }
    HttpStreamChannel channel = HttpStreamChannel.open(ctx, http2, stream);
    stream.setProperty(channelKey, channel);
    httpInitializer.accept(channel);
    channel.receive(new DefaultHttp2HeadersFrame(headers, endOfStream));
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    HttpStreamChannel channel = http2.connection().stream(streamId).getProperty(channelKey);
    if (channel == null) {
      return super.onDataRead(ctx, streamId, data, padding, endOfStream);
    }
    // All bytes count as consumed, so that a stream that waits leaves the connection's window open.
    int consumed = data.readableBytes() + padding;
    channel.receive(new DefaultHttp2DataFrame(data.retain(), endOfStream));
    return consumed;
  }
}
