package io.tidemark.server.transport.http2;

import io.netty.channel.AbstractChannel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.Http2StreamFrame;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.PromiseNotifier;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;

/**
 * Presents one HTTP/2 stream as a channel of HTTP objects, so that the HTTP/1.1 handlers can serve
 * it. Replaces Netty's {@code Http2StreamChannel}, which cannot share a connection with grpc-netty.
 *
 * <p>Frames are delivered as they arrive. While auto-read is off, the stream's flow-control window
 * is not replenished, which bounds the incoming data. Confined to the connection's event loop.
 */
final class HttpStreamChannel extends AbstractChannel {
  private static final ChannelMetadata METADATA = new ChannelMetadata(false);

  private final ChannelConfig config = new DefaultChannelConfig(this);
  private final ChannelHandlerContext connection;
  private final Http2ConnectionHandler http2;
  private final Http2Stream stream;
  private boolean open = true;

  private HttpStreamChannel(
      ChannelHandlerContext connection, Http2ConnectionHandler http2, Http2Stream stream) {
    super(connection.channel());
    this.connection = connection;
    this.http2 = http2;
    this.stream = stream;
  }

  /**
   * Creates and registers the channel of a new stream.
   *
   * @param connection the pipeline context of {@code http2}
   */
  static HttpStreamChannel open(
      ChannelHandlerContext connection, Http2ConnectionHandler http2, Http2Stream stream) {
    HttpStreamChannel channel = new HttpStreamChannel(connection, http2, stream);
    var unused = connection.channel().eventLoop().register(channel);
    channel
        .pipeline()
        .addLast(channel.new FrameWriter(), new Http2StreamFrameToHttpObjectCodec(true));
    return channel;
  }

  /** Passes a frame to the pipeline, which releases it. */
  void receive(Http2StreamFrame frame) {
    if (open) {
      pipeline().fireChannelRead(frame).fireChannelReadComplete();
      if (!config.isAutoRead()) {
        setWindow(0);
      }
    } else {
      ReferenceCountUtil.release(frame);
    }
  }

  @Override
  protected void doBeginRead() {
    setWindow(http2.decoder().flowController().initialWindowSize());
  }

  private void setWindow(int size) {
    if (open
        && stream.state().remoteSideOpen()
        && http2.decoder().flowController().initialWindowSize(stream) != size) {
      Http2Backpressure.setWindow(connection, http2, stream, size);
      flushLater();
    }
  }

  @Override
  protected void doClose() {
    open = false;
    if (stream.state() != Http2Stream.State.CLOSED) {
      // NO_ERROR after a complete response asks the client to stop sending (RFC 9113, 8.1).
      Http2Error error = stream.state().localSideOpen() ? Http2Error.CANCEL : Http2Error.NO_ERROR;
      var unused =
          http2.resetStream(connection, stream.id(), error.code(), connection.newPromise());
      flushLater();
    }
  }

  /** Defers the flush, because a flush may close streams while their frames are being read. */
  private void flushLater() {
    eventLoop().execute(parent()::flush);
  }

  @Override
  public ChannelConfig config() {
    return config;
  }

  @Override
  public boolean isOpen() {
    return open;
  }

  @Override
  public boolean isActive() {
    return open;
  }

  @Override
  public ChannelMetadata metadata() {
    return METADATA;
  }

  @Override
  protected boolean isCompatible(EventLoop loop) {
    return true;
  }

  @Override
  protected SocketAddress localAddress0() {
    return parent().localAddress();
  }

  @Override
  protected SocketAddress remoteAddress0() {
    return parent().remoteAddress();
  }

  @Override
  protected void doDisconnect() {
    doClose();
  }

  @Override
  protected void doBind(SocketAddress localAddress) {
    throw new UnsupportedOperationException();
  }

  @Override
  protected void doWrite(ChannelOutboundBuffer in) {
    throw new UnsupportedOperationException("all writes must go through FrameWriter");
  }

  @Override
  protected AbstractUnsafe newUnsafe() {
    return new AbstractUnsafe() {
      @Override
      public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
        promise.setFailure(new UnsupportedOperationException());
      }
    };
  }

  /** Writes to the connection. A promise completes when its frame has reached the socket. */
  private final class FrameWriter extends ChannelOutboundHandlerAdapter {
    @Override
    public void write(ChannelHandlerContext ctx, Object frame, ChannelPromise promise) {
      if (!open) {
        ReferenceCountUtil.release(frame);
        promise.tryFailure(new ClosedChannelException());
        return;
      }
      ChannelPromise written = connection.newPromise();
      written.addListener(new PromiseNotifier<>(false, promise.unvoid()));
      if (frame instanceof Http2HeadersFrame head) {
        var unused =
            http2
                .encoder()
                .writeHeaders(
                    connection, stream.id(), head.headers(), 0, head.isEndStream(), written);
      } else {
        Http2DataFrame data = (Http2DataFrame) frame;
        var unused =
            http2
                .encoder()
                .writeData(connection, stream.id(), data.content(), 0, data.isEndStream(), written);
      }
    }

    @Override
    public void flush(ChannelHandlerContext ctx) {
      flushLater();
    }
  }
}
