package io.tidemark.server.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameEncoder;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.util.ReferenceCountUtil;
import io.tidemark.common.net.EventLoops;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.http.WebSocket;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles the WebSocket frames of an upgraded HTTP/1.1 connection.
 *
 * <p>A message has the same size limit as an HTTP request. Exceeding it closes the connection with
 * code 1009. Reading is paused while messages wait for {@link #poll}, so the queue holds at most
 * the messages of one read.
 *
 * <p>Confined to the connection's event loop.
 */
final class WebSocketConnection extends ChannelInboundHandlerAdapter implements WebSocket {
  private static final long CHUNK_OVERHEAD_BYTES = 512;

  /** The objects that each fragment or queued message takes, however small it is. */
  static final long FRAGMENT_OVERHEAD_BYTES = 96;

  private final ChannelHandlerContext ctx;
  private final int maxMessageBytes;
  private final Consumer<ChannelFuture> onClose;
  private final Charge incompleteBytes;
  private final Charge completeBytes;
  private final Queue<ByteString> messages = new ArrayDeque<>();
  private final FrameDecoder decoder;
  private long queuedBytes;
  private Runnable messageListener = () -> {};

  /** The fragments of the current message; null between messages. */
  private @Nullable ByteString fragments;

  private @Nullable ByteString pendingPing;
  private boolean pongInFlight;
  private boolean sendingFragments;

  /** Whether the bytes of the incomplete message are being counted. */
  private boolean counting;

  private boolean closed;

  /**
   * Replaces the HTTP codec of a connection whose 101 response has been written.
   *
   * @param onClose receives the write future of the Close frame, and must close the connection when
   *     it completes
   */
  WebSocketConnection(
      ChannelPipeline pipeline,
      int maxMessageBytes,
      ConnectionMemory memory,
      Consumer<ChannelFuture> onClose) {
    this.maxMessageBytes = maxMessageBytes;
    this.onClose = onClose;
    this.incompleteBytes = memory.newBufferCharge();
    this.completeBytes = memory.newCharge();
    WebSocketDecoderConfig config =
        WebSocketDecoderConfig.newBuilder()
            .maxFramePayloadLength(maxMessageBytes)
            .closeOnProtocolViolation(false)
            .build();
    this.decoder = new FrameDecoder(config);
    String codec = pipeline.context(HttpServerCodec.class).name();
    pipeline
        .addAfter(codec, null, this)
        .addAfter(codec, null, decoder)
        .addAfter(codec, null, new WebSocket13FrameEncoder(false))
        .addAfter(codec, null, new FlushConsolidationHandler(256, true))
        .addAfter(codec, null, new ByteCounter());
    this.ctx = pipeline.context(this);
    pipeline.remove(codec);
    ctx.channel().config().setAutoRead(true);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    try {
      if (!closed) {
        onFrame((WebSocketFrame) message);
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void onFrame(WebSocketFrame frame) {
    ByteString payload = ByteString.copyFrom(frame.content().nioBuffer());
    if (frame instanceof CloseWebSocketFrame close) {
      close(close.retainedDuplicate());
    } else if (frame instanceof PingWebSocketFrame) {
      pendingPing = payload;
      sendPong();
    } else if (!(frame instanceof PongWebSocketFrame)) {
      fragments = fragments == null ? payload : fragments.concat(payload);
      if (fragments.size() > maxMessageBytes) {
        close(WebSocketCloseStatus.MESSAGE_TOO_BIG);
      } else if (frame.isFinalFragment()) {
        boolean single = fragments.size() == payload.size();
        enqueue(single ? payload : UnsafeByteOperations.unsafeWrap(fragments.toByteArray()));
      } else {
        incompleteBytes.add(FRAGMENT_OVERHEAD_BYTES);
      }
    }
    if (fragments == null) {
      endMessage();
    }
  }

  private void enqueue(ByteString message) {
    endMessage();
    completeBytes.add(message.size() + CHUNK_OVERHEAD_BYTES);
    messages.add(message);
    queuedBytes += message.size();
    messageListener.run();
    if (!messages.isEmpty()) {
      ctx.channel().config().setAutoRead(false);
    }
  }

  private void endMessage() {
    fragments = null;
    incompleteBytes.release();
    counting = false;
  }

  /**
   * Sends a Pong for the latest Ping only, with at most one in flight (RFC 6455, section 5.5.3), so
   * that Pongs cannot accumulate for a client that does not read.
   */
  private void sendPong() {
    ByteString ping = pendingPing;
    if (ping == null || pongInFlight || closed) {
      return;
    }
    pendingPing = null;
    pongInFlight = true;
    ctx.writeAndFlush(new PongWebSocketFrame(StreamingBodySink.wrap(ping)))
        .addListener(written -> {
          pongInFlight = false;
          sendPong();
        });
  }

  @Override
  public @Nullable ByteString poll() {
    completeBytes.release(); // the previous message has been processed
    ByteString message = messages.poll();
    if (message != null) {
      completeBytes.set(
          queuedBytes + CHUNK_OVERHEAD_BYTES + messages.size() * FRAGMENT_OVERHEAD_BYTES);
      queuedBytes -= message.size();
    }
    if (messages.isEmpty() && !closed) {
      ctx.channel().config().setAutoRead(true);
    }
    return message;
  }

  @Override
  public void onMessage(Runnable action) {
    messageListener = action;
  }

  @Override
  public void write(ByteString chunk, boolean last, Runnable onWritten) {
    if (closed) {
      onWritten.run();
      return;
    }
    int length = chunk.size();
    boolean newline = last && chunk.byteAt(length - 1) == '\n';
    ByteBuf text = StreamingBodySink.wrap(newline ? chunk.substring(0, length - 1) : chunk);
    WebSocketFrame frame =
        sendingFragments
            ? new ContinuationWebSocketFrame(last, 0, text)
            : new TextWebSocketFrame(last, 0, text);
    sendingFragments = !last;
    ctx.writeAndFlush(frame).addListener(written -> onWritten.run());
  }

  @Override
  public void abort() {
    if (!closed) {
      EventLoops.closeNow(ctx.channel());
    }
  }

  @Override
  public void end() {
    close(WebSocketCloseStatus.NORMAL_CLOSURE);
  }

  private void close(WebSocketCloseStatus status) {
    if (!closed) {
      close(new CloseWebSocketFrame(status));
    }
  }

  private void close(CloseWebSocketFrame frame) {
    discardInput();
    // Free the decoder's buffer now: it no longer counts against the memory limit, and the
    // connection stays open until the Close frame is written, which the client can stall.
    ctx.pipeline().remove(decoder);
    onClose.accept(ctx.writeAndFlush(frame));
  }

  private void discardInput() {
    closed = true;
    endMessage();
    messages.clear();
    completeBytes.release();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    discardInput();
    context.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof CorruptedWebSocketFrameException violation) {
      close(violation.closeStatus());
    } else {
      context.fireExceptionCaught(cause);
    }
  }

  /**
   * Frees the buffers of a frame as soon as it is decoded. Netty's default cumulator keeps their
   * capacity.
   */
  private static final class FrameDecoder extends WebSocket13FrameDecoder {
    FrameDecoder(WebSocketDecoderConfig config) {
      super(config);
      setCumulator(COMPOSITE_CUMULATOR);
      setDiscardAfterReads(1);
    }

    int bufferedBytes() {
      return actualReadableBytes();
    }
  }

  /** Counts incoming bytes before the decoder, which buffers a frame until it is complete. */
  private final class ByteCounter extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      count(((ByteBuf) bytes).readableBytes());
      if (closed) {
        ReferenceCountUtil.release(bytes);
        return;
      }
      context.fireChannelRead(bytes);
      // If this read ended one message and began the next, count the next one.
      if (!counting && (fragments != null || decoder.bufferedBytes() > 0)) {
        count((fragments == null ? 0 : fragments.size()) + decoder.bufferedBytes());
      }
    }

    private void count(int bytes) {
      if (!closed) {
        incompleteBytes.add(bytes + CHUNK_OVERHEAD_BYTES);
        counting = true;
      }
    }
  }
}
