package io.tidemark.raftcore.transport;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import io.tidemark.common.net.ConnectionQuota;
import io.tidemark.common.net.EventLoops;
import io.tidemark.common.net.SocketGroup;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Caps the connections to the peer port, and sets up their TLS.
 *
 * <p>A new connection is never rejected, because it may come from a candidate. At the cap, it
 * replaces the longest idle connection of the host that has the most. Connections that have
 * finished a TLS handshake go last, so a client without a certificate cannot displace a member.
 *
 * <p>Confined to the peer port's event loop. That loop must also accept the connections, so that an
 * evicted connection releases its file descriptor before the next one is accepted.
 */
public final class PeerConnectionLimiter {
  private static final int MAX_STREAMS = 4096;

  private final Function<SocketAddress, Optional<PeerTls>> tls;
  private final ConnectionQuota quota;
  private final SocketGroup sockets;
  private final Set<Connection> connections = new HashSet<>();

  /**
   * Creates the limiter of one member.
   *
   * @param tls returns the TLS acceptor for the address of a listener, or none for plaintext
   * @param sockets receives each connection
   */
  public PeerConnectionLimiter(
      Function<SocketAddress, Optional<PeerTls>> tls, ConnectionQuota quota, SocketGroup sockets) {
    this.sockets = sockets;
    this.tls = tls;
    this.quota = quota;
  }

  /** Makes a server pass each new connection through this limiter, and returns its builder. */
  public NettyServerBuilder install(NettyServerBuilder builder) {
    return builder
        .maxConcurrentCallsPerConnection(MAX_STREAMS)
        .protocolNegotiator(
            new ProtocolNegotiator() {
              @Override
              public AsciiString scheme() {
                return AsciiString.of("http"); // gRPC reads it only on the client side
              }

              @Override
              public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
                return newFirstHandler(grpc);
              }

              @Override
              public void close() {}
            });
  }

  private ChannelHandler newFirstHandler(GrpcHttp2ConnectionHandler grpc) {
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void handlerAdded(ChannelHandlerContext ctx) {
        Connection connection = new Connection(sockets.add(ctx.channel()));
        ChannelHandler plaintext = InternalProtocolNegotiators.serverPlaintext().newHandler(grpc);
        Optional<PeerTls> acceptor = tls.apply(ctx.channel().parent().localAddress());
        ChannelHandler next =
            acceptor.isPresent() ? new PeerTlsHandler(acceptor.get(), plaintext) : plaintext;
        ctx.pipeline().addFirst(connection).replace(this, null, next);
        admit(connection);
      }
    };
  }

  private void admit(Connection connection) {
    while (!quota.tryAcquire()) {
      Connection victim = selectVictim();
      quota.recordRejection(victim.channel.remoteAddress());
      EventLoops.closeNow(victim.channel);
      victim.release();
    }
    connections.add(connection);
    var unused = connection.channel.closeFuture().addListener(closed -> connection.release());
  }

  private Connection selectVictim() {
    List<Connection> withoutTls = connections.stream().filter(c -> !c.hasTlsSession()).toList();
    List<Connection> candidates = withoutTls.isEmpty() ? List.copyOf(connections) : withoutTls;
    Map<Object, Integer> perHost = new HashMap<>();
    candidates.forEach(c -> perHost.merge(c.host, 1, Integer::sum));
    long now = System.nanoTime();
    return Collections.max(
        candidates,
        Comparator.<Connection, Integer>comparing(c -> perHost.getOrDefault(c.host, 0))
            .thenComparingLong(c -> now - c.lastReadNanos));
  }

  /** The first handler of a connection's pipeline. */
  private final class Connection extends ChannelInboundHandlerAdapter {
    private final Channel channel;
    private final Object host;
    private final long acceptedNanos = System.nanoTime();
    private long lastReadNanos = acceptedNanos;

    Connection(Channel channel) {
      this.channel = channel;
      this.host =
          channel.remoteAddress() instanceof InetSocketAddress inet ? inet.getAddress() : "unix";
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      lastReadNanos = System.nanoTime();
      ctx.fireChannelRead(message);
    }

    boolean hasTlsSession() {
      SslHandler ssl = channel.pipeline().get(SslHandler.class);
      return ssl != null && ssl.handshakeFuture().isSuccess();
    }

    void release() {
      if (connections.remove(this)) {
        quota.release(acceptedNanos);
      }
    }
  }
}
