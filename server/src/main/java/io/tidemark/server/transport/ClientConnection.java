package io.tidemark.server.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.util.AttributeKey;
import io.tidemark.api.flow.ClientAccount;
import io.tidemark.server.transport.limits.ByteSemaphore;
import io.tidemark.server.transport.limits.SendProgressTracker;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the memory that one connection's large requests and responses hold. As the first handler
 * in the pipeline, it also counts the bytes transferred on the socket, which distinguishes a slow
 * client from a stalled one.
 *
 * <p>Confined to the connection's event loop.
 */
final class ClientConnection extends ChannelDuplexHandler {
  private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);
  private static final AttributeKey<ClientConnection> KEY =
      AttributeKey.valueOf(ClientConnection.class, "KEY");

  private final Channel channel;
  private final TransportLimiters limiters;
  private final ClientAccount client;
  private final ByteSemaphore.Account requestAccount;
  private final ByteSemaphore.Account responseAccount;
  private @Nullable SendProgressTracker progressTracker;
  private long readBytes;
  private long submittedBytes;

  private ClientConnection(Channel channel, TransportLimiters limiters) {
    this.channel = channel;
    this.limiters = limiters;
    this.client = limiters.clients().openConnection(channel.remoteAddress());
    this.requestAccount =
        limiters.requestBytes().newAccount(new Direction("request", () -> readBytes));
    this.responseAccount =
        limiters.responseBytes().newAccount(new Direction("response", this::writtenBytes));
  }

  /** Adds the handler to a new connection. */
  static void install(Channel channel, TransportLimiters limiters) {
    ClientConnection connection = new ClientConnection(channel, limiters);
    channel.attr(KEY).set(connection);
    channel.pipeline().addFirst(connection);
    var unused =
        channel.closeFuture().addListener(closed -> limiters.clients().close(connection.client));
  }

  /** Returns the handler of a connection, or of the parent connection of an HTTP/2 stream. */
  static ClientConnection of(Channel channel) {
    return (channel instanceof HttpStreamChannel ? channel.parent() : channel).attr(KEY).get();
  }

  /**
   * Creates the limiter that pauses the large requests of one HTTP/2 stream or HTTP/1.1 connection
   * while memory is short.
   */
  RequestAdmission newAdmission(RequestAdmission.Reader reader) {
    return new RequestAdmission(
        limiters, requestAccount, client, channel.eventLoop(), () -> readBytes, reader);
  }

  /**
   * Starts measuring how fast the client reads each stream's responses. Must be called before the
   * connection has any streams.
   */
  SendProgressTracker trackSendProgress(Http2ConnectionHandler http2) {
    progressTracker = SendProgressTracker.install(http2, this::writtenBytes);
    return progressTracker;
  }

  /**
   * Returns a byte count that grows while the client reads a call's responses.
   *
   * @param callChannel this connection's channel, or that of one of its HTTP/2 streams
   */
  LongSupplier sendProgress(Channel callChannel) {
    return progressTracker != null && callChannel instanceof HttpStreamChannel stream
        ? progressTracker.forStream(stream.streamId())
        : this::writtenBytes;
  }

  /** Returns the socket channel. */
  Channel channel() {
    return channel;
  }

  ClientAccount client() {
    return client;
  }

  ByteSemaphore.Account responseAccount() {
    return responseAccount;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (message instanceof ByteBuf bytes) {
      readBytes += bytes.readableBytes();
    }
    ctx.fireChannelRead(message);
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf bytes) {
      submittedBytes += bytes.readableBytes();
    }
    var unused = ctx.write(message, promise);
  }

  /**
   * Returns the number of bytes written to the socket. Approximate, because it subtracts Netty's
   * count of queued bytes, which includes a small overhead per buffer.
   */
  private long writtenBytes() {
    ChannelOutboundBuffer pending = channel.unsafe().outboundBuffer();
    return pending == null
        ? submittedBytes
        : submittedBytes - pending.totalPendingWriteBytes() + pending.currentProgress();
  }

  private final class Direction implements ByteSemaphore.Link {
    private final String name;
    private final LongSupplier transferred;

    Direction(String name, LongSupplier transferred) {
      this.name = name;
      this.transferred = transferred;
    }

    @Override
    public ScheduledExecutorService eventLoop() {
      return channel.eventLoop();
    }

    @Override
    public long transferredBytes() {
      return transferred.getAsLong();
    }

    @Override
    public void closeStalled(long heldBytes) {
      LOG.atWarn()
          .addKeyValue("remote-addr", channel.remoteAddress())
          .addKeyValue("direction", name)
          .addKeyValue("held-bytes", heldBytes)
          .log("closing the connection of a stalled client");
      // Bypass the pipeline, because the HTTP/2 handler would wait for open streams to finish.
      channel.unsafe().close(channel.voidPromise());
    }
  }
}
