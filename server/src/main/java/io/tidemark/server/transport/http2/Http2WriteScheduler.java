package io.tidemark.server.transport.http2;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.rpc.CallAttributes;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Shares one connection among its {@link Http2ResponseWriter}s. Together they may have one part
 * that the socket has yet to take. The others wait in FIFO order, and hold no buffer, so a slow
 * connection costs the same with any number of streams.
 *
 * <p>Confined to the connection's event loop.
 */
final class Http2WriteScheduler extends Http2FrameListenerDecorator {
  /** The heap of a buffer that waits in the transport, however small it is. */
  private static final int BUFFER_OVERHEAD_BYTES = 300;

  /** The streams that one iteration of the event loop serves, even if they write nothing. */
  private static final int MAX_STREAMS_PER_RUN = 128;

  private final Http2ConnectionHandler http2;
  private final ConnectionMemory memory;
  private final Charge charge;

  /** By stream ID. Null while it is empty, because most connections never need it. */
  private @Nullable Map<Integer, Runnable> waiting;

  /** All buffers that the socket has yet to take, with their overhead. */
  private long unsentBytes;

  /** The buffers that wait only for the connection, and not for the window of their stream. */
  private long queuedBytes;

  /** Changes when {@link #queuedBytes} forgets the earlier buffers. */
  private int epoch;

  private boolean scheduled;
  private boolean running;

  Http2WriteScheduler(Http2ConnectionHandler http2, ConnectionMemory memory) {
    super(http2.decoder().frameListener());
    this.http2 = http2;
    this.memory = memory;
    this.charge = memory.newBufferCharge();
    http2
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                if (waiting != null) {
                  var unused = remove(waiting, stream.id());
                }
              }
            });
  }

  /** Returns how much a stream may write now, or 0 if it must wait for {@code onRoom}. */
  int room(ChannelHandlerContext ctx, Http2Stream stream, Runnable onRoom) {
    int part = memory.partBytes();
    if (queuedBytes >= part || (waiting != null && !running)) {
      waiting = waiting == null ? new LinkedHashMap<>() : waiting;
      waiting.put(stream.id(), onRoom);
      schedule(ctx);
      return 0;
    }
    var windows = http2.encoder().flowController();
    int window =
        windows.isWritable(stream) ? windows.windowSize(http2.connection().connectionStream()) : 0;
    // Small shares keep a round short, and with it the wait of a stream that has little to send.
    int share = part / (waiting == null ? 1 : 1 + waiting.size());
    return (int)
        Math.max(memory.smallBytes(), Math.min(Math.min(window, part) - queuedBytes, share));
  }

  /** Counts a buffer, and returns the action to run when it has been written or dropped. */
  Runnable add(ChannelHandlerContext ctx, int bytes, boolean fitsStreamWindow) {
    int addedEpoch = epoch;
    int queued = fitsStreamWindow ? bytes : 0;
    queuedBytes += queued;
    unsentBytes += bytes + BUFFER_OVERHEAD_BYTES;
    return () -> {
      queuedBytes -= addedEpoch == epoch ? queued : 0;
      unsentBytes -= bytes + BUFFER_OVERHEAD_BYTES;
      if (unsentBytes < charge.bytes()) {
        charge.set(unsentBytes);
      }
      schedule(ctx);
    };
  }

  /** Flushes, and charges what remains. Most buffers are written at once, and never charged. */
  void flush(ChannelHandlerContext ctx) {
    if (!running) {
      ctx.channel().flush();
      if (unsentBytes > charge.bytes()) {
        charge.set(unsentBytes);
      }
    }
  }

  /** A lower initial window can leave any buffer waiting for its stream. */
  @Override
  public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings settings)
      throws Http2Exception {
    if (settings.initialWindowSize() != null) {
      epoch++;
      queuedBytes = 0;
      schedule(ctx);
    }
    super.onSettingsRead(ctx, settings);
  }

  private void schedule(ChannelHandlerContext ctx) {
    if (waiting != null && !scheduled && queuedBytes < memory.partBytes()) {
      scheduled = true;
      CallAttributes.executeInNextIteration(ctx.executor(), () -> run(ctx));
    }
  }

  private void run(ChannelHandlerContext ctx) {
    running = true;
    try {
      for (int i = 0;
          i < MAX_STREAMS_PER_RUN && waiting != null && queuedBytes < memory.partBytes();
          i++) {
        remove(waiting, waiting.keySet().iterator().next()).run();
      }
    } finally {
      running = false;
      scheduled = false;
      flush(ctx);
      schedule(ctx);
    }
  }

  private Runnable remove(Map<Integer, Runnable> streams, int streamId) {
    Runnable onRoom = streams.remove(streamId);
    waiting = streams.isEmpty() ? null : streams;
    return onRoom == null ? () -> {} : onRoom;
  }
}
