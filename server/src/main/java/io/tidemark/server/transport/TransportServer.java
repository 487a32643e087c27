package io.tidemark.server.transport;

import io.grpc.Server;
import io.grpc.netty.InternalNettyServerBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ServerChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.netty.util.internal.PlatformDependent;
import io.tidemark.clusterconfig.tls.TlsConfig;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.raftcore.metrics.ConnectionQuota;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.MetricsTracerFactory;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.transport.limits.ConnectionLimiter;
import io.tidemark.server.transport.tls.ServerTlsContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The open client ports of a member. Each listen URL takes gRPC, HTTP/1.1 and plain HTTP/2 side by
 * side, or gRPC alone when the pages have URLs of their own.
 *
 * <p>Handlers run on event loops and must not block. Ping policy as etcd's: pings are welcome down
 * to {@link TransportConfig.Keepalive#minClientPingInterval}, also without calls, so that idle
 * clients aren't thrown out.
 */
public final class TransportServer implements AutoCloseable {
  /** Headers of one call; tokens and the like are far smaller. */
  private static final int MAX_METADATA_BYTES = 64 * 1024;

  // Larger messages are still read up to this factor, so that they can be refused in etcd's words.
  private static final int OVERSIZE_FACTOR = 4;
  private static final long SHUTDOWN_TIMEOUT_SECONDS = 1;
  // Connections that aren't gRPC never end grpc's handshake; ours is timed by
  // ProtocolDetectionHandler.
  private static final long HANDSHAKE_TIMEOUT_DAYS = 10_000;

  private final TransportEventLoops eventLoops;
  private final List<Server> servers = new ArrayList<>();

  /** Added on the acceptor's event loop. */
  private final List<ServerChannel> listenerChannels = new CopyOnWriteArrayList<>();

  private final ChannelGroup connections =
      new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

  private final TransportLimiters limiters;
  private final ConnectionQuota quota;
  private final ConnectionLimiter limiter;

  private @Nullable ServerTlsContext tls;
  private int grpcListenerCount;

  private TransportServer(
      TransportEventLoops eventLoops, TransportConfig config, ReadinessGate readiness) {
    this.eventLoops = eventLoops;
    this.limiters = TransportLimiters.of(config.limits(), readiness);
    String listener = config.listenUrls().isEmpty() ? "metrics" : "client";
    this.quota = new ConnectionQuota(listener, config.limits().maxConnections());
    this.limiter = new ConnectionLimiter(quota);
  }

  /**
   * Binds every URL. Blocks until they are bound or one can't be; then none is left open.
   *
   * @throws IOException when a URL can't be bound or the TLS files can't be read
   */
  public static TransportServer open(
      TransportConfig config, MethodRegistry methodRegistry, HttpHandler httpHandler)
      throws IOException {
    TransportServer transport = listen(config, methodRegistry, httpHandler);
    transport.startAccepting();
    return transport;
  }

  /**
   * As {@link #open}, but connections wait in the listen backlog until {@link #startAccepting}.
   * Until then the calling thread may add methods and HTTP handlers.
   */
  public static TransportServer listen(
      TransportConfig config, MethodRegistry methodRegistry, HttpHandler httpHandler)
      throws IOException {
    TransportServer transport =
        new TransportServer(
            new TransportEventLoops(config.member()), config, methodRegistry.readiness());
    try {
      TlsConfig tlsConfig = config.tls();
      ServerTlsContext tls =
          tlsConfig == null ? null : new ServerTlsContext(config.member(), tlsConfig);
      transport.tls = tls;
      boolean servesHttp = config.httpUrls().isEmpty();
      for (Listener listener : listeners(config.listenUrls())) {
        URI url = listener.url();
        transport.bind(
            url,
            new MultiProtocolNegotiator(
                tlsFor(url, tls),
                listener.tlsOptional(),
                config,
                servesHttp ? ListenerMode.BOTH : ListenerMode.GRPC,
                httpHandler,
                transport.connections,
                transport.limiters),
            config,
            methodRegistry);
      }
      transport.grpcListenerCount = transport.servers.size();
      for (Listener listener : listeners(config.httpUrls())) {
        URI url = listener.url();
        transport.bind(
            url,
            new MultiProtocolNegotiator(
                tlsFor(url, tls),
                listener.tlsOptional(),
                config,
                ListenerMode.HTTP,
                httpHandler,
                transport.connections,
                transport.limiters),
            config,
            methodRegistry);
      }
      return transport;
    } catch (IOException | RuntimeException e) {
      transport.close();
      throw e;
    }
  }

  /** Starts to accept connections. Called once, by the thread that bound the ports. */
  public void startAccepting() {
    listenerChannels.forEach(listener -> listener.config().setAutoRead(true));
  }

  /** Bytes that network buffers of this process may take in all. */
  public static long maxDirectMemory() {
    return PlatformDependent.maxDirectMemory();
  }

  /** Ports in the order of the listen addresses; -1 for a unix socket. */
  public List<Integer> ports() {
    return servers.stream().limit(grpcListenerCount).map(Server::getPort).toList();
  }

  /** Connections open now, whatever they speak. */
  public int connectionCount() {
    return connections.size();
  }

  /** The number of connections rejected because too many were open. */
  public long rejectedConnections() {
    return quota.rejections();
  }

  /** What clients make this edge hold. */
  TransportLimiters limiters() {
    return limiters;
  }

  /** Stops accepting and tells clients to move on; running calls go on. Does not block. */
  public void drain() {
    servers.forEach(Server::shutdown);
  }

  /** Ends every connection and blocks until the threads have ended, a few seconds at most. */
  @Override
  public void close() {
    servers.forEach(Server::shutdownNow);
    var unused = connections.close();
    boolean interrupted = false;
    for (Server server : servers) {
      try {
        server.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    eventLoops.close();
    if (tls != null) {
      tls.close();
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void bind(
      URI url,
      MultiProtocolNegotiator negotiator,
      TransportConfig config,
      MethodRegistry methodRegistry)
      throws IOException {
    boolean unix = Urls.isUnix(url);
    TransportConfig.Keepalive keepalive = config.keepalive();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(
                unix ? new DomainSocketAddress(Urls.address(url)) : address(url))
            .directExecutor()
            .bossEventLoopGroup(eventLoops.bossGroup())
            .workerEventLoopGroup(eventLoops.workerGroup())
            .channelFactory(
                () ->
                    withConnectionLimiter(
                        unix ? eventLoops.newUnixChannel() : eventLoops.newTcpChannel()))
            .protocolNegotiator(negotiator)
            .permitKeepAliveTime(permittedPingInterval(keepalive).toMillis(), TimeUnit.MILLISECONDS)
            .permitKeepAliveWithoutCalls(true)
            .maxInboundMessageSize(maxInboundMessageSize(config.maxMessageBytes()))
            .flowControlWindow(RequestAdmission.WINDOW_BYTES)
            .maxInboundMetadataSize(MAX_METADATA_BYTES)
            .maxConcurrentCallsPerConnection(config.maxConcurrentStreams())
            .handshakeTimeout(HANDSHAKE_TIMEOUT_DAYS, TimeUnit.DAYS)
            .addStreamTracerFactory(limiters.inboundBytes())
            .addStreamTracerFactory(new MetricsTracerFactory(methodRegistry.grpcMetrics()))
            .fallbackHandlerRegistry(methodRegistry);
    if (keepalive.isServerPingEnabled()) {
      builder
          .keepAliveTime(keepalive.serverPingInterval().toMillis(), TimeUnit.MILLISECONDS)
          .keepAliveTimeout(keepalive.serverPingTimeout().toMillis(), TimeUnit.MILLISECONDS);
    }
    InternalNettyServerBuilder.setStatsEnabled(builder, false);
    InternalNettyServerBuilder.setTracingEnabled(builder, false);
    try {
      servers.add(builder.build().start());
    } catch (IOException e) {
      throw new IOException("cannot listen on " + url + ": " + rootMessage(e), e);
    }
  }

  /** One address to bind; {@code url} is the one with TLS if the address has both kinds. */
  private record Listener(URI url, boolean tlsOptional) {}

  /** As in etcd, a plaintext URL and a TLS URL with the same address share one listener. */
  private static Collection<Listener> listeners(List<URI> urls) {
    Map<String, Listener> byAddress = new LinkedHashMap<>();
    for (URI url : urls) {
      // Each URL with port 0 gets a port of its own.
      String address =
          url.getPort() == 0 ? url.toString() : Urls.isUnix(url) + url.getRawSchemeSpecificPart();
      byAddress.merge(
          address,
          new Listener(url, false),
          (first, second) -> new Listener(Urls.isTls(url) ? url : first.url(), true));
    }
    return byAddress.values();
  }

  private ServerChannel withConnectionLimiter(ServerChannel listener) {
    listener.pipeline().addFirst(limiter);
    listener.config().setAutoRead(false);
    listenerChannels.add(listener);
    return listener;
  }

  /** Pings that leave a client at the least pause may well arrive a little closer together. */
  private static Duration permittedPingInterval(TransportConfig.Keepalive keepalive) {
    return keepalive.minClientPingInterval().multipliedBy(9).dividedBy(10);
  }

  private static String rootMessage(Throwable e) {
    Throwable root = e;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return String.valueOf(root.getMessage());
  }

  /** The size up to which a message is read. */
  static int maxInboundMessageSize(int maxMessageBytes) {
    return (int) Math.min(Integer.MAX_VALUE, (long) maxMessageBytes * OVERSIZE_FACTOR);
  }

  private static @Nullable ServerTlsContext tlsFor(URI url, @Nullable ServerTlsContext tls)
      throws IOException {
    if (!Urls.isTls(url)) {
      return null;
    }
    if (tls == null) {
      throw new IOException(url + " needs a certificate and a key file");
    }
    return tls;
  }

  private static SocketAddress address(URI url) throws IOException {
    return new InetSocketAddress(InetAddress.getByName(url.getHost()), url.getPort());
  }
}
