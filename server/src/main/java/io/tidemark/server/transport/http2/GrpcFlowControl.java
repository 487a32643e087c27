package io.tidemark.server.transport.http2;

import static io.tidemark.server.transport.limits.RequestAdmission.PREFIX_BYTES;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import io.tidemark.server.transport.limits.ClientConnection;
import io.tidemark.server.transport.limits.RequestAdmission;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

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

  private final Http2ConnectionHandler http2;
  private final Http2Backpressure backpressure;
  private final ClientConnection connection;
  private final int maxMessageBytes;
  private final Http2Connection.PropertyKey callKey;
  private final Http2Connection.PropertyKey key;

  /** The initial window of streams that the client has acknowledged. */
  private int window = RequestAdmission.WINDOW_BYTES;

  /**
   * Creates the listener of a connection that has no streams yet.
   *
   * @param callKey the key under which {@link Http2StreamLimiter} stores each call
   * @param maxMessageBytes the size above which the transport rejects a message without reading it
   */
  GrpcFlowControl(
      Http2ConnectionHandler http2,
      Http2Backpressure backpressure,
      ClientConnection connection,
      Http2Connection.PropertyKey callKey,
      int maxMessageBytes) {
    super(http2.decoder().frameListener());
    this.http2 = http2;
    this.backpressure = backpressure;
    this.connection = connection;
    this.maxMessageBytes = maxMessageBytes;
    this.callKey = callKey;
    this.key = http2.connection().newKey();
    http2
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                InboundStream inboundStream = stream.removeProperty(key);
                if (inboundStream != null) {
                  inboundStream.release();
                }
              }
            });
  }

  private Http2LocalFlowController windows() {
    return http2.decoder().flowController();
  }

  /** A lower setting can exhaust the windows of open streams, which Netty would not replenish. */
  @Override
  public void onSettingsAckRead(ChannelHandlerContext ctx) throws Http2Exception {
    if (window != windows().initialWindowSize()) {
      window = windows().initialWindowSize();
      http2
          .connection()
          .forEachActiveStream(
              stream -> {
                InboundStream inboundStream = stream.getProperty(key);
                if (inboundStream != null) {
                  inboundStream.admit(0);
                }
                return true;
              });
    }
    backpressure.onAcknowledged(ctx);
    super.onSettingsAckRead(ctx);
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
    int bytes = data.readableBytes();
    boolean completed = inboundStream.scan(data);
    if (bytes > 0 && !admission.tryCharge(bytes, inboundStream.length)) {
      inboundStream.reject();
      return bytes + padding;
    }
    if (completed) {
      admission.onRequestComplete();
    }
    if (!endOfStream) {
      // Before gRPC consumes the frame and sends a WINDOW_UPDATE.
      inboundStream.admit(bytes + padding);
    }
    if (bytes > RequestAdmission.INCLUDED_BYTES) {
      backpressure.update(ctx);
    }
    boolean consumedAtOnce =
        completed && endOfStream && !inboundStream.clientStreaming && connection.isReady();
    ByteBuf chunk =
        consumedAtOnce || admission.mayRetain(data) ? data : RequestAdmission.copyToHeap(data);
    int consumed = super.onDataRead(ctx, streamId, chunk, padding, endOfStream);
    if (inboundStream.clientStreaming && bytes > 0 && stream.getProperty(key) != null) {
      inboundStream.onChunk(bytes);
    }
    return consumed;
  }

  /** Tracks the read position within the current message of one stream. */
  private final class InboundStream implements RequestAdmission.Reader {
    private final ChannelHandlerContext ctx;
    private final Http2Stream stream;
    private final boolean clientStreaming;
    private final RequestAdmission admission;
    private int prefixBytes;
    private long length;
    private long remaining;

    /** The sizes of the chunks that gRPC holds of a stream of requests; null if there are none. */
    private @Nullable Queue<Integer> chunks;

    private long chunkBytes;
    private @Nullable Future<?> recheck;

    InboundStream(ChannelHandlerContext ctx, Http2Stream stream, Http2StreamLimiter.Call call) {
      this.ctx = ctx;
      this.stream = stream;
      this.clientStreaming = connection.isClientStreaming(call.path());
      this.admission = new RequestAdmission(connection, call.flow(), call.longLived(), this);
    }

    /**
     * Returns the bytes of an incomplete message, and those that the call has not requested yet.
     */
    private long bufferedBytes() {
      int unconsumed = windows().unconsumedBytes(stream);
      return unconsumed > 0
          ? unconsumed
          : prefixBytes + (prefixBytes == PREFIX_BYTES ? length - remaining : 0);
    }

    void onChunk(int bytes) {
      if (bufferedBytes() > 0) {
        chunks = chunks == null ? new ArrayDeque<>() : chunks;
        chunks.add(bytes);
        chunkBytes += bytes;
      }
      releaseConsumed();
    }

    /** Releases the chunks that gRPC has delivered. It does not tell when, so this method polls. */
    private void releaseConsumed() {
      while (chunks != null && chunkBytes - chunks.element() >= bufferedBytes()) {
        chunkBytes -= chunks.remove();
        chunks = chunks.isEmpty() ? null : chunks;
      }
      if (chunks == null && !admission.isReceiving()) {
        admission.endAdmission(); // no response ends the request of a stream
      }
      long count = chunks == null ? 0 : chunks.size();
      admission.retainAtMost(chunkBytes + count * RequestAdmission.CHUNK_OVERHEAD_BYTES);
      if (recheck == null && windows().unconsumedBytes(stream) > 0) {
        Runnable again =
            () -> {
              recheck = null;
              releaseConsumed();
            };
        recheck = ctx.executor().schedule(again, 1, TimeUnit.SECONDS);
      }
    }

    void release() {
      admission.release();
      if (recheck != null) {
        recheck.cancel(false);
      }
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

    /**
     * Asks for the memory of the current message if it is large, and sets the stream's window.
     *
     * @param frameBytes the bytes that gRPC has not seen yet
     */
    void admit(int frameBytes) {
      // Unconsumed bytes from earlier frames mean that the call has not requested a message. gRPC
      // then withholds WINDOW_UPDATE frames itself, so the stream need not be paused here.
      if (remaining > 0
          && length <= maxMessageBytes
          && stream.state() == Http2Stream.State.OPEN
          && windows().unconsumedBytes(stream) <= frameBytes) {
        admission.onBytesReceived(length - remaining, length, window);
      }
      updateWindow();
    }

    /** Lets the client send nothing, the rest of an admitted message at once, or one window. */
    private void updateWindow() {
      if (stream.state().remoteSideOpen()) {
        int admitted = admission.isAdmitted() ? (int) remaining : 0;
        backpressure.setWindow(ctx, stream, admission.isPaused() ? 0 : window + admitted);
      }
    }

    @Override
    public void pause() {
      updateWindow();
    }

    /** The window opens when the request is admitted, or with the frame that completed it. */
    @Override
    public void resume() {}

    @Override
    public void onAdmitted() {
      updateWindow();
      backpressure.onRequestAdmitted(ctx, (int) remaining);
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
