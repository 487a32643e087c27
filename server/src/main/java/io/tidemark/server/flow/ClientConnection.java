package io.tidemark.server.flow;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.netty.util.ReferenceCountUtil;
import io.tidemark.common.concurrent.OnDemandTimer;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.ClientRegistry;
import io.tidemark.common.net.EventLoops;
import java.security.cert.Certificate;
import java.time.Duration;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * The first handler of a connection. It charges the connection itself to the {@link MemoryPool},
 * and decides how much of its socket is read.
 *
 * <p>Confined to the connection's event loop.
 */
public final class ClientConnection extends ChannelDuplexHandler {
  private static final AttributeKey<ClientConnection> KEY =
      AttributeKey.valueOf(ClientConnection.class, "KEY");

  /** The measured heap of a connection, with an HPACK table that deadlines have filled. */
  public static final int HEAP_BYTES = 18 * 1024;

  /** The measured heap of a TLS session, without the client's certificates. */
  private static final int TLS_BYTES = 5 * 1024;

  /** The part of {@link #HEAP_BYTES} that covers the tables of a decoder that has done little. */
  private static final int INCLUDED_DECODER_BYTES = 1024;

  /** What all connections without a user read in one turn, so that they delay the users briefly. */
  private static final int ANONYMOUS_READ_BYTES = 512 * 1024;

  private final Channel channel;
  private final ClientRegistry clients;
  private final ClientAccount account;
  private final ConnectionMemory memory;
  private final Charge unwritten;
  private final OnDemandTimer unwrittenRecheck;
  private long decoderBytes = INCLUDED_DECODER_BYTES;
  private boolean paused;

  private ClientConnection(Channel channel, MemoryPool pool, ClientRegistry clients) {
    this.channel = channel;
    this.clients = clients;
    this.account = clients.openConnection(channel.remoteAddress());
    this.memory = pool.open(account, channel.eventLoop(), () -> EventLoops.closeNow(channel));
    this.unwritten = memory.newBufferCharge();
    this.unwrittenRecheck =
        new OnDemandTimer(channel.eventLoop(), Duration.ofSeconds(1), this::chargeUnwritten);
  }

  /** Adds the handler to a new connection. */
  public static ClientConnection install(Channel channel, MemoryPool pool, ClientRegistry clients) {
    ClientConnection connection = new ClientConnection(channel, pool, clients);
    channel.attr(KEY).set(connection);
    channel.config().setRecvByteBufAllocator(new LimitedRecvAllocator(connection::maxReadBytes));
    channel.pipeline().addFirst(connection);
    connection.memory.charge(HEAP_BYTES);
    var unused = channel.closeFuture().addListener(closed -> clients.close(connection.account));
    return connection;
  }

  /** Returns the handler of a connection, or of the parent connection of an HTTP/2 stream. */
  public static ClientConnection of(Channel channel) {
    return (channel.hasAttr(KEY) ? channel : channel.parent()).attr(KEY).get();
  }

  /** Returns the socket channel. */
  public Channel channel() {
    return channel;
  }

  /** Returns the connection's own account, which is its client while authentication is disabled. */
  public ClientAccount account() {
    return account;
  }

  public ConnectionMemory memory() {
    return memory;
  }

  /** Returns whether the connection belongs to a user, which is then final. */
  public boolean hasUser() {
    return memory.client() != account && !isAnonymous();
  }

  private boolean isAnonymous() {
    return clients.isAnonymous(memory.client());
  }

  /**
   * Makes a new connection without a user replace the oldest one when they hold eight ninths of the
   * quota that users have left, so that clients without credentials cannot lock out the others.
   */
  public void replaceOldestIfAnonymous(int freeConnections) {
    if (isAnonymous() && (memory.client().get(Usage.CONNECTIONS) - 1) / 8 > freeConnections) {
      memory.pool().evictOldest(memory.client());
    }
  }

  /** Charges the tables and buffers of the connection's decoder, which never shrink. */
  public void onDecoderBytes(long bytes) {
    if (bytes > decoderBytes) {
      memory.charge(bytes - decoderBytes);
      decoderBytes = bytes;
    }
  }

  /** Charges the TLS session. A parsed certificate takes about four times its encoded size. */
  public void useTls(SslHandler ssl) {
    memory.charge(2 * TLS_BYTES); // its handshake takes as much again

    var unused =
        ssl.handshakeFuture()
            .addListener(finished -> {
              memory.charge(-TLS_BYTES);
              try {
                for (Certificate certificate : ssl.engine().getSession().getPeerCertificates()) {
                  memory.charge(4L * certificate.getEncoded().length);
                }
              } catch (SSLPeerUnverifiedException noCertificate) {
                // The session holds nothing more.
              }
            });
  }

  /** Stops or resumes reading the socket. */
  public void setPaused(boolean pause) {
    paused = pause;
    channel.config().setAutoRead(!pause);
  }

  /** The handlers of TLS and HTTP/2 ask for another read whenever auto-read is off. */
  @Override
  public void read(ChannelHandlerContext ctx) {
    if (!paused) {
      ctx.read();
    }
  }

  private int maxReadBytes() {
    if (memory.pool().isOverdrawn()) {
      // Thousands of connections could grow in this turn, before the evicted ones free anything.
      return 16;
    }
    // A read of small calls takes a hundred times its size on the heap.
    long bytes = memory.pool().freeBytes() / 1024;
    if (isAnonymous()) {
      long connections = Math.max(1, memory.client().get(Usage.CONNECTIONS));
      bytes = Math.min(bytes, ANONYMOUS_READ_BYTES / connections);
    }
    return (int) Math.max(512, Math.min(bytes, Integer.MAX_VALUE));
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (memory.isClosed()) {
      ReferenceCountUtil.release(message);
    } else {
      ctx.fireChannelRead(message);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    ctx.fireChannelReadComplete();
    chargeUnwritten();
  }

  /** Charges what waits for the socket besides responses, such as acknowledgements. */
  private void chargeUnwritten() {
    ChannelOutboundBuffer pending = channel.unsafe().outboundBuffer();
    long queued = pending == null || pending.isEmpty() ? 0 : pending.totalPendingWriteBytes();
    unwritten.set(Math.max(0, queued - (memory.bufferBytes() - unwritten.bytes())));
    if (unwritten.bytes() > 0) {
      unwrittenRecheck.arm();
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    memory.close();
  }
}
