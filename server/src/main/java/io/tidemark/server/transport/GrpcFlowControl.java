package io.tidemark.server.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Stream;

/**
 * Charges gRPC requests to a {@link RequestAdmission}, and pauses large ones through HTTP/2 flow
 * control while it has no memory for them. A unary call retains its request, so its bytes stay
 * charged until the call ends. grpc-java keeps replenishing a stream's window while a message is
 * incomplete, so by itself it applies no backpressure to unary calls. This listener reads the
 * length prefix of each message (gRPC over HTTP/2, "Length-Prefixed-Message") and withholds
 * WINDOW_UPDATE frames while the message waits for memory. The connection window is always
 * replenished, so a waiting stream does not block other streams.
 *
 * <p>Confined to the connection's event loop.
 */
final class GrpcFlowControl extends Http2FrameListenerDecorator {
  static final int PREFIX_BYTES = 5;

  private final Http2ConnectionHandler http2;
  private final int maxMessageBytes;
  private final Http2Connection.PropertyKey callKey;
  private final Http2Connection.PropertyKey key;

  private GrpcFlowControl(
      Http2ConnectionHandler http2, Http2Connection.PropertyKey callKey, int maxMessageBytes) {
    super(http2.decoder().frameListener());
    this.http2 = http2;
    this.maxMessageBytes = maxMessageBytes;
    this.callKey = callKey;
    this.key = http2.connection().newKey();
  }

  /**
   * Installs the listener. Must be called before the connection has any streams.
   *
   * @param callKey the key under which {@link Http2StreamLimiter} stores each call
   * @param maxMessageBytes the size above which the transport rejects a message without reading it
   */
  static void install(
      Http2ConnectionHandler http2, Http2Connection.PropertyKey callKey, int maxMessageBytes) {
    GrpcFlowControl control = new GrpcFlowControl(http2, callKey, maxMessageBytes);
    http2.decoder().frameListener(control);
    http2
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                InboundStream inboundStream = stream.removeProperty(control.key);
                if (inboundStream != null) {
                  inboundStream.admission.release();
                }
              }
            });
  }

  /**
   * Makes the connection-level flow-control window practically unlimited. The stream windows
   * already bound what a client can send, and paused streams could use up a smaller connection
   * window and block the others.
   */
  static void openConnectionWindow(ChannelHandlerContext ctx, Http2ConnectionHandler http2) {
    changeWindow(ctx, http2, http2.connection().connectionStream(), 1 << 30);
    ctx.flush();
  }

  /**
   * Changes the size to which Netty replenishes a window. At size 0, Netty sends no WINDOW_UPDATE.
   */
  private static void changeWindow(
      ChannelHandlerContext ctx, Http2ConnectionHandler http2, Http2Stream stream, int delta) {
    try {
      http2.decoder().flowController().incrementWindowSize(stream, delta);
    } catch (Http2Exception e) {
      http2.onError(ctx, false, e);
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    Http2Stream stream = http2.connection().stream(streamId);
    InboundStream inboundStream = stream.getProperty(key);
    if (inboundStream == null) {
      inboundStream = new InboundStream(ctx, stream, stream.getProperty(callKey));
      stream.setProperty(key, inboundStream);
    }
    RequestAdmission admission = inboundStream.admission;
    boolean completed = inboundStream.scan(data);
    if (data.isReadable() && !admission.tryCharge(data.readableBytes(), inboundStream.length)) {
      inboundStream.reject();
      return data.readableBytes() + padding;
    }
    if (completed) {
      admission.onRequestComplete();
    }
    // Unconsumed bytes from earlier frames mean that the call has not requested a message. gRPC
    // then withholds WINDOW_UPDATE frames itself, so the stream need not be paused here.
    int unconsumed = http2.decoder().flowController().unconsumedBytes(stream);
    if (!endOfStream && unconsumed <= data.readableBytes() + padding) {
      inboundStream.admit(); // must pause before gRPC consumes the frame and sends a WINDOW_UPDATE
    }
    int consumed = super.onDataRead(ctx, streamId, data, padding, endOfStream);
    if (completed && stream.getProperty(key) != null && inboundStream.isClientStreaming()) {
      admission.retainAtMost(
          inboundStream.partialBytes() + http2.decoder().flowController().unconsumedBytes(stream));
    }
    return consumed;
  }

  /** Tracks the read position within the current message of one stream. */
  private final class InboundStream implements RequestAdmission.Reader {
    private final ChannelHandlerContext ctx;
    private final Http2Stream stream;
    private final CharSequence path;
    private final RequestAdmission admission;
    private int prefixBytes;
    private long length;
    private long remaining;

    InboundStream(ChannelHandlerContext ctx, Http2Stream stream, Http2StreamLimiter.Call call) {
      this.ctx = ctx;
      this.stream = stream;
      this.path = call.path();
      this.admission =
          new RequestAdmission(
              ClientConnection.of(ctx.channel()), call.flow(), call.essential(), this);
    }

    boolean isClientStreaming() {
      return ClientConnection.of(ctx.channel()).isClientStreaming(path);
    }

    /** Returns the bytes that have arrived of an incomplete message. */
    long partialBytes() {
      return prefixBytes == PREFIX_BYTES ? length - remaining : 0;
    }

    /**
     * Tracks message boundaries without consuming any bytes, and returns whether a message ended.
     */
    boolean scan(ByteBuf data) {
      boolean completed = false;
      for (int offset = data.readerIndex(); offset < data.writerIndex(); ) {
        if (prefixBytes < PREFIX_BYTES) {
          // Skip the first prefix byte, the compression flag; the other four are the length.
          length = prefixBytes == 0 ? 0 : length << 8 | data.getUnsignedByte(offset);
          offset++;
          remaining = ++prefixBytes == PREFIX_BYTES ? length : 0;
        } else {
          int body = (int) Math.min(remaining, data.writerIndex() - offset);
          offset += body;
          remaining -= body;
        }
        if (prefixBytes == PREFIX_BYTES && remaining == 0) {
          prefixBytes = 0;
          completed = true;
        }
      }
      return completed;
    }

    void admit() {
      if (remaining > 0
          && length > RequestAdmission.WINDOW_BYTES
          && length <= maxMessageBytes
          && stream.state() == Http2Stream.State.OPEN) {

        admission.onBytesReceived(length - remaining, length);
      }
    }

    @Override
    public void pause() {
      changeWindow(ctx, http2, stream, -RequestAdmission.WINDOW_BYTES);
    }

    @Override
    public void resume() {
      changeWindow(ctx, http2, stream, RequestAdmission.WINDOW_BYTES);
      flushLater();
    }

    /**
     * Lets the client send the rest of the message at once: enlarges the flow-control window by
     * that much, then restores its size for later messages.
     */
    @Override
    public void onAdmitted() {
      int remainingBytes = (int) remaining;
      changeWindow(ctx, http2, stream, remainingBytes);
      changeWindow(ctx, http2, stream, -remainingBytes);
      flushLater();
    }

    /** Fails the call with "too many requests". */
    void reject() {
      admission.countRejection();
      try {
        // Simulate an RST_STREAM so that gRPC cancels the call.
        listener.onRstStreamRead(ctx, stream.id(), Http2Error.CANCEL.code());
        Http2StreamLimiter.rejectCall(ctx, http2, stream);
        // gRPC may have queued a status of its own. It drops that for a closed stream, but on a
        // half-closed one the write would fail the whole connection.
        stream.close();
      } catch (Http2Exception e) {
        http2.onError(ctx, false, e);
      }
      flushLater();
    }

    /** Defers the flush, because a flush may close streams while their frames are being read. */
    private void flushLater() {
      ctx.executor().execute(ctx::flush);
    }
  }
}
