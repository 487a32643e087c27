package io.tidemark.server.transport.http2;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import io.tidemark.server.flow.CallKind;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.flow.Upload;
import io.tidemark.server.rpc.MethodRegistry;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Charges gRPC requests to an {@link Upload}, and pauses large ones through HTTP/2 flow control
 * until it is their turn. A unary call charges its request itself, once that has arrived. grpc-java
 * keeps replenishing a stream's window while a message is incomplete, so by itself it applies no
 * backpressure to unary calls. This listener reads the length prefix of each message (gRPC over
 * HTTP/2, "Length-Prefixed-Message") and withholds WINDOW_UPDATE frames while the message waits.
 * The connection window is always replenished, so a waiting stream does not block other streams.
 *
 * <p>Confined to the connection's event loop.
 */
final class GrpcFlowControl extends Http2FrameListenerDecorator {
  /** The compression flag and the length that precede a gRPC message. */
  private static final int PREFIX_BYTES = 5;

  private final Http2ConnectionHandler http2;
  private final Http2Backpressure backpressure;
  private final ConnectionMemory memory;
  private final MethodRegistry methods;
  private final int maxMessageBytes;
  private final Http2Connection.PropertyKey callKey;
  private final Http2Connection.PropertyKey key;

  /** The initial window of streams that the client has acknowledged. */
  private int window = Upload.WINDOW_BYTES;

  /**
   * Creates the listener of a connection that has no streams yet.
   *
   * @param callKey the key under which {@link Http2StreamLimiter} stores each call
   * @param maxMessageBytes the size above which the transport rejects a message without reading it
   */
  GrpcFlowControl(
      Http2ConnectionHandler http2,
      Http2Backpressure backpressure,
      ConnectionMemory memory,
      MethodRegistry methods,
      Http2Connection.PropertyKey callKey,
      int maxMessageBytes) {
    super(http2.decoder().frameListener());
    this.http2 = http2;
    this.backpressure = backpressure;
    this.memory = memory;
    this.methods = methods;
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
          .forEachActiveStream(stream -> {
            InboundStream inboundStream = stream.getProperty(key);
            if (inboundStream != null) {
              inboundStream.admit(0);
            } else {
              windows().incrementWindowSize(stream, 0);
            }
            return true;
          });
    }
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
    int bytes = data.readableBytes();
    boolean completed = inboundStream.scan(data);
    if (bytes > 0) {
      inboundStream.upload.onChunk(bytes);
    }
    if (memory.isClosed()) {
      return bytes + padding;
    }
    if (completed) {
      inboundStream.onMessageComplete();
    }
    if (!endOfStream) {
      // Before gRPC consumes the frame and sends a WINDOW_UPDATE.
      inboundStream.admit(bytes + padding);
    }
    boolean consumedAtOnce =
        endOfStream && !inboundStream.clientStreaming && methods.readiness().isOpen();
    if (consumedAtOnce) {
      inboundStream.upload.retainAtMost(0);
    }
    ByteBuf chunk = consumedAtOnce ? data : Upload.copyToHeap(data);
    int consumed = super.onDataRead(ctx, streamId, chunk, padding, endOfStream);
    if (inboundStream.clientStreaming && bytes > 0 && stream.getProperty(key) != null) {
      inboundStream.onChunk(bytes);
    }
    return consumed;
  }

  /** Tracks the read position within the current message of one stream. */
  private final class InboundStream {
    private final ChannelHandlerContext ctx;
    private final Http2Stream stream;
    private final boolean clientStreaming;
    private final boolean longLived;
    private final Upload upload;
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
      this.clientStreaming = methods.isClientStreaming(call.path());
      this.longLived = call.longLived();
      this.upload = new Upload(memory, this::onAdmitted);
      call.charge().add(longLived ? 0 : CallKind.REQUEST_BYTES);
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
      long count = chunks == null ? 0 : chunks.size();
      upload.retainAtMost(chunkBytes + count * Upload.CHUNK_OVERHEAD_BYTES);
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
      upload.release();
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
     * Queues the current message if it is large, and sets the stream's window.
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
        boolean admitted = upload.isArriving() && !upload.isWaiting();
        upload.onProgress(length - remaining, length, window);
        if (!admitted && upload.isArriving() && !upload.isWaiting()) {
          onAdmitted();
        }
      }
      updateWindow();
    }

    void onMessageComplete() {
      if (clientStreaming || longLived) {
        upload.endTurn(); // no response need follow soon
      } else {
        upload.onComplete(() -> !stream.state().remoteSideOpen() && !stream.isHeadersSent());
      }
    }

    private void updateWindow() {
      if (stream.state().remoteSideOpen()) {
        int size = upload.isWaiting() ? 0 : upload.isArriving() ? upload.windowBytes() : window;
        Http2Backpressure.setWindow(ctx, http2, stream, size);
      }
    }

    private void onAdmitted() {
      updateWindow();
      backpressure.setConnectionWindow(ctx, (int) remaining);
      // Later, because a flush may close streams while their frames are being read.
      ctx.executor().execute(ctx::flush);
    }
  }
}
