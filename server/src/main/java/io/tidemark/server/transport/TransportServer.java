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
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The open client ports of a member. Each listen URL takes gRPC, HTTP/1.1 and plain HTTP/2 side by
 * side, or gRPC alone when the pages have URLs of their own.
 *
 * <p>Handlers run on event loops and must not block. Ping policy as etcd's: pings are welcome down
 * to {@link TransportConfig.Keepalive#clientPingMin}, also without calls, so that idle clients
 * aren't thrown out.
 */
public final class TransportServer implements AutoCloseable {
  /** Headers of one call; tokens and the like are far smaller. */
  private static final int METADATA_BYTES_MAX = 64 * 1024;

  // Larger messages are still read up to this factor, so that they can be refused in etcd's words.
  private static final int OVERSIZE_FACTOR = 4;
  private static final long STOP_SECONDS = 1;
  // Connections that aren't gRPC never end grpc's handshake; ours is timed by
  // ProtocolDetectionHandler.
  private static final long HANDSHAKE_DAYS = 10_000;

  private final TransportEventLoops loops;
  private final List<Server> servers = new ArrayList<>();
  private final ChannelGroup connections =
      new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

  private final TransportLimiters bounds;
  private final ConnectionQuota quota;
  private final ConnectionLimiter limiter;

  private @Nullable ServerTlsContext tls;
  private int callUrls;

  private TransportServer(
      TransportEventLoops loops, TransportConfig settings, ReadinessGate readiness) {
    this.loops = loops;
    this.bounds = TransportLimiters.of(settings.limits(), readiness);
    String listener = settings.listenUrls().isEmpty() ? "metrics" : "client";
    this.quota = new ConnectionQuota(listener, settings.limits().connectionsMax());
    this.limiter = new ConnectionLimiter(quota);
  }

  /**
   * Binds every URL. Blocks until they are bound or one can't be; then none is left open.
   *
   * @throws IOException when a URL can't be bound or the TLS files can't be read
   */
  public static TransportServer open(
      TransportConfig settings, MethodRegistry methods, HttpHandler http) throws IOException {
    TransportServer edge =
        new TransportServer(
            new TransportEventLoops(settings.member()), settings, methods.readiness());
    try {
      TlsConfig chosen = settings.tls();
      ServerTlsContext tls =
          chosen == null ? null : new ServerTlsContext(settings.member(), chosen);
      edge.tls = tls;
      boolean withPages = settings.pageUrls().isEmpty();
      for (Listener listener : listeners(settings.listenUrls())) {
        URI url = listener.url();
        edge.bind(
            url,
            new MultiProtocolNegotiator(
                tlsOf(url, tls),
                listener.tlsOptional(),
                settings,
                withPages ? ListenerMode.BOTH : ListenerMode.GRPC,
                http,
                edge.connections,
                edge.bounds),
            settings,
            methods);
      }
      edge.callUrls = edge.servers.size();
      for (Listener listener : listeners(settings.pageUrls())) {
        URI url = listener.url();
        edge.bind(
            url,
            new MultiProtocolNegotiator(
                tlsOf(url, tls),
                listener.tlsOptional(),
                settings,
                ListenerMode.PAGES,
                http,
                edge.connections,
                edge.bounds),
            settings,
            methods);
      }
      return edge;
    } catch (IOException | RuntimeException e) {
      edge.close();
      throw e;
    }
  }

  /** Bytes that network buffers of this process may take in all. */
  public static long bufferBytesMax() {
    return PlatformDependent.maxDirectMemory();
  }

  /** Ports in the order of the listen addresses; -1 for a unix socket. */
  public List<Integer> ports() {
    return servers.stream().limit(callUrls).map(Server::getPort).toList();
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
  TransportLimiters bounds() {
    return bounds;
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
        server.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    loops.close();
    if (tls != null) {
      tls.close();
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void bind(
      URI url, MultiProtocolNegotiator negotiator, TransportConfig settings, MethodRegistry methods)
      throws IOException {
    boolean unix = Urls.isUnix(url);
    TransportConfig.Keepalive keepalive = settings.keepalive();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(
                unix ? new DomainSocketAddress(Urls.address(url)) : address(url))
            .directExecutor()
            .bossEventLoopGroup(loops.acceptors())
            .workerEventLoopGroup(loops.workers())
            .channelFactory(() -> limited(unix ? loops.unix() : loops.tcp()))
            .protocolNegotiator(negotiator)
            .permitKeepAliveTime(leastPause(keepalive).toMillis(), TimeUnit.MILLISECONDS)
            .permitKeepAliveWithoutCalls(true)
            .maxInboundMessageSize(oversize(settings.messageBytesMax()))
            .flowControlWindow(RequestAdmission.WINDOW_BYTES)
            .maxInboundMetadataSize(METADATA_BYTES_MAX)
            .maxConcurrentCallsPerConnection(settings.concurrentStreamsMax())
            .handshakeTimeout(HANDSHAKE_DAYS, TimeUnit.DAYS)
            .addStreamTracerFactory(bounds.arriving())
            .addStreamTracerFactory(new MetricsTracerFactory(methods.tallies()))
            .fallbackHandlerRegistry(methods);
    if (keepalive.serverPings()) {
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

  private ServerChannel limited(ServerChannel listener) {
    listener.pipeline().addFirst(limiter);
    return listener;
  }

  /** Pings that leave a client at the least pause may well arrive a little closer together. */
  private static Duration leastPause(TransportConfig.Keepalive keepalive) {
    return keepalive.clientPingMin().multipliedBy(9).dividedBy(10);
  }

  private static String rootMessage(Throwable e) {
    Throwable root = e;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return String.valueOf(root.getMessage());
  }

  /** The size up to which a message is read. */
  static int oversize(int messageBytesMax) {
    return (int) Math.min(Integer.MAX_VALUE, (long) messageBytesMax * OVERSIZE_FACTOR);
  }

  private static @Nullable ServerTlsContext tlsOf(URI url, @Nullable ServerTlsContext tls)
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
