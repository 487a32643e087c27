package io.tidemark.server.transport;

import com.google.common.base.Throwables;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.tidemark.clusterconfig.tls.CertificateReloader;
import io.tidemark.clusterconfig.tls.LoggingReloadListener;
import io.tidemark.clusterconfig.tls.TlsConfig;
import io.tidemark.clusterconfig.tls.TlsStats;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.common.net.ConnectionQuota;
import io.tidemark.common.net.EventLoops;
import io.tidemark.common.net.SocketGroup;
import io.tidemark.common.net.TlsAcceptor;
import io.tidemark.server.flow.ConnectionLimiter;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.flow.Upload;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RequestParser;
import io.tidemark.server.transport.http2.GrpcConnection;
import io.tidemark.server.transport.http2.ListenerMode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The Netty server behind a member's client ports. Each listen URL serves gRPC, HTTP/1.1 and
 * non-gRPC HTTP/2 together, or only gRPC if separate HTTP URLs are configured.
 *
 * <p>Handlers run on event loops and must not block. As in etcd, clients may send keepalive pings
 * as often as {@link TransportConfig.Keepalive#minClientPingInterval}. Pings are also allowed
 * without active calls, so that idle clients are not disconnected.
 */
public final class TransportServer implements AutoCloseable {
  /** Limit on the headers of one call; far larger than any auth token. */
  private static final int MAX_METADATA_BYTES = 64 * 1024;

  // Oversized messages are read up to this multiple of the limit, so that they can be rejected with
  // etcd's error message.
  private static final int OVERSIZE_FACTOR = 4;
  private static final long SHUTDOWN_TIMEOUT_SECONDS = 1;
  // Effectively disables gRPC's handshake timeout, because non-gRPC connections never complete that
  // handshake. ProtocolDetectionHandler enforces the timeout instead.
  private static final long HANDSHAKE_TIMEOUT_DAYS = 10_000;

  private static final long EVENT_LOOP_SHUTDOWN_SECONDS = 2;

  private final TransportConfig config;
  private final EventLoopGroup bossGroup;
  private final EventLoopGroup workerGroup;
  private final List<Server> servers = new ArrayList<>();

  /**
   * The listening sockets. A concurrent list, because the acceptor's event loop adds to it while
   * other threads read it.
   */
  private final List<ServerChannel> listenerChannels = new CopyOnWriteArrayList<>();

  private final SocketGroup connections = new SocketGroup();
  private final MemoryPool pool;
  private final ConnectionQuota quota;
  private final ConnectionLimiter limiter;

  private @Nullable CertificateReloader certificates;
  private @Nullable TlsAcceptor tls;
  private int grpcListenerCount;

  /** Completed by {@link #serve}, before the first connection is accepted. */
  private final CompletableFuture<Handlers> handlers = new CompletableFuture<>();

  record Handlers(MethodRegistry grpc, HttpHandler http) {}

  private TransportServer(TransportConfig config) {
    this.config = config;
    String threadPrefix = "tidemark-" + config.member();
    this.bossGroup = EventLoops.create(threadPrefix + "-accept", 1);
    this.workerGroup = EventLoops.create(threadPrefix + "-transport", config.limits().eventLoops());
    this.pool = new MemoryPool(config.limits().heapBytes(), config.limits().bufferBytes());
    String listener = config.listenUrls().isEmpty() ? "metrics" : "client";
    this.quota = new ConnectionQuota(listener, config.limits().maxConnections());
    this.limiter = new ConnectionLimiter(quota);
  }

  /**
   * Binds all URLs, and leaves connections in the listen backlog until {@link #serve}. Blocks. On
   * failure, no port is left open.
   *
   * @throws IOException if a URL cannot be bound or the TLS files cannot be read
   */
  public static TransportServer listen(TransportConfig config) throws IOException {
    TransportServer transport = new TransportServer(config);
    try {
      if (config.tls() != null) {
        transport.loadTls(config.tls());
      }
      ListenerMode mode = config.httpUrls().isEmpty() ? ListenerMode.BOTH : ListenerMode.GRPC;
      for (Listener listener : listeners(config.listenUrls())) {
        transport.bind(listener, mode);
      }
      transport.grpcListenerCount = transport.servers.size();
      for (Listener listener : listeners(config.httpUrls())) {
        transport.bind(listener, ListenerMode.HTTP);
      }
      return transport;
    } catch (IOException | RuntimeException e) {
      transport.close();
      throw e;
    }
  }

  /** Loads the TLS files, which are reloaded when they change. */
  private void loadTls(TlsConfig tlsConfig) throws IOException {
    String threadPrefix = "tidemark-" + config.member();
    try {
      certificates =
          new CertificateReloader(
              threadPrefix + "-certificates",
              tlsConfig.files(),
              new LoggingReloadListener("client port"));
      tls =
          TlsAcceptor.create(
              threadPrefix + "-handshake",
              certificates.keyManager(),
              certificates.requiresClientCert() ? certificates.trustManager() : null,
              new TlsAcceptor.Parameters(
                  tlsConfig.protocols(),
                  tlsConfig.enabledCipherSuites(),
                  List.of(ApplicationProtocolNames.HTTP_2, ApplicationProtocolNames.HTTP_1_1)),
              tlsConfig.maxHandshakeBytes());
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException("TLS files of the client port: " + e.getMessage(), e);
    }
  }

  /** Starts accepting connections. Must be called once, by the thread that bound the ports. */
  public void serve(MethodRegistry methodRegistry, HttpHandler httpHandler) {
    handlers.complete(new Handlers(methodRegistry, httpHandler));
    listenerChannels.forEach(listener -> listener.config().setAutoRead(true));
  }

  /** Returns the bound gRPC ports in the order of the listen URLs, with -1 for a Unix socket. */
  public List<Integer> ports() {
    return servers.stream().limit(grpcListenerCount).map(Server::getPort).toList();
  }

  /** Returns the number of open connections of any protocol. */
  int connectionCount() {
    return connections.size();
  }

  public ConnectionQuota connectionQuota() {
    return quota;
  }

  public TlsStats tlsStats() {
    return certificates == null || tls == null
        ? TlsStats.NONE
        : new TlsStats(certificates.validity(Instant.now()), tls.failedHandshakes());
  }

  public MemoryPool pool() {
    return pool;
  }

  /**
   * Stops accepting connections and sends GOAWAY to clients. Calls in progress continue. Does not
   * block.
   */
  public void drain() {
    servers.forEach(Server::shutdown);
  }

  /** Blocks until the calls in progress at {@link #drain} have ended, or the timeout has passed. */
  public void awaitDrained(Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    try {
      for (Server server : servers) {
        if (server.isShutdown()) {
          server.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Closes all sockets without a word to the clients, as the end of the process would. Nothing that
   * is written afterwards reaches a client. Thread-safe; does not block.
   */
  public void disconnect() {
    connections.close();
    listenerChannels.stream().filter(Channel::isOpen).forEach(EventLoops::closeNow);
  }

  /**
   * Closes all connections and blocks until the event loops have terminated, for a few seconds at
   * most.
   */
  @Override
  public void close() {
    disconnect(); // first, or gRPC would cancel the open calls, and clients would repeat their
    // writes
    servers.forEach(Server::shutdownNow);
    boolean interrupted = false;
    for (Server server : servers) {
      try {
        server.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    Stream.of(bossGroup, workerGroup)
        .map(group -> group.shutdownGracefully(0, EVENT_LOOP_SHUTDOWN_SECONDS, TimeUnit.SECONDS))
        .toList()
        .forEach(done -> done.awaitUninterruptibly(EVENT_LOOP_SHUTDOWN_SECONDS, TimeUnit.SECONDS));
    if (certificates != null) {
      certificates.close();
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void bind(Listener listener, ListenerMode mode) throws IOException {
    URI url = listener.url();
    if (Urls.isTls(url) && tls == null) {
      throw new IOException(url + " needs a certificate and a key file");
    }
    MultiProtocolNegotiator negotiator =
        new MultiProtocolNegotiator(
            Urls.isTls(url) ? tls : null,
            listener.tlsOptional(),
            config,
            mode,
            connections,
            pool,
            handlers::join);
    boolean unix = Urls.isUnix(url);
    TransportConfig.Keepalive keepalive = config.keepalive();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(
                unix ? new DomainSocketAddress(Urls.address(url)) : address(url))
            .directExecutor()
            .decompressorRegistry(RequestParser.DECOMPRESSORS)
            .bossEventLoopGroup(bossGroup)
            .workerEventLoopGroup(workerGroup)
            .channelFactory(() -> withConnectionLimiter(newChannel(unix)))
            .permitKeepAliveTime(permittedPingInterval(keepalive).toMillis(), TimeUnit.MILLISECONDS)
            .permitKeepAliveWithoutCalls(true)
            .maxInboundMessageSize(maxInboundMessageSize(config.maxMessageBytes()))
            .flowControlWindow(Upload.WINDOW_BYTES)
            .maxInboundMetadataSize(MAX_METADATA_BYTES)
            .maxConcurrentCallsPerConnection(config.maxConcurrentStreams())
            .handshakeTimeout(HANDSHAKE_TIMEOUT_DAYS, TimeUnit.DAYS)
            .addStreamTracerFactory(
                new ServerStreamTracer.Factory() {
                  @Override
                  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                    return handlers
                        .join()
                        .grpc()
                        .grpcMetrics()
                        .newServerStreamTracer(method, headers);
                  }
                })
            .fallbackHandlerRegistry(
                new HandlerRegistry() {
                  @Override
                  public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
                      String method, @Nullable String authority) {
                    return handlers.join().grpc().find(method);
                  }
                });
    if (keepalive.isServerPingEnabled()) {
      builder
          .keepAliveTime(keepalive.serverPingInterval().toMillis(), TimeUnit.MILLISECONDS)
          .keepAliveTimeout(keepalive.serverPingTimeout().toMillis(), TimeUnit.MILLISECONDS);
    }
    GrpcConnection.intercept(builder, negotiator::newHandler);
    try {
      servers.add(builder.build().start());
    } catch (IOException e) {
      throw new IOException(
          "cannot listen on " + url + ": " + Throwables.getRootCause(e).getMessage(), e);
    }
  }

  /**
   * One address to bind. If the address has both a plaintext and a TLS URL, {@code url} is the TLS
   * one.
   */
  private record Listener(URI url, boolean tlsOptional) {}

  /** As in etcd, a plaintext URL and a TLS URL with the same address share one listener. */
  private static Collection<Listener> listeners(List<URI> urls) {
    Map<String, Listener> byAddress = new LinkedHashMap<>();
    for (URI url : urls) {
      // URLs with port 0 are not merged, because each gets its own ephemeral port.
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

  /**
   * Allows a tolerance of 10%, because pings sent at the minimum interval may arrive closer
   * together.
   */
  private static Duration permittedPingInterval(TransportConfig.Keepalive keepalive) {
    return keepalive.minClientPingInterval().multipliedBy(9).dividedBy(10);
  }

  private static ServerChannel newChannel(boolean unix) {
    if (unix && !Epoll.isAvailable()) {
      throw new UnsupportedOperationException("unix sockets need epoll");
    }
    return unix ? new EpollServerDomainSocketChannel() : EventLoops.newTcpListener();
  }

  /** Returns the size above which gRPC rejects a message without reading it. */
  static int maxInboundMessageSize(int maxMessageBytes) {
    return (int) Math.min(Integer.MAX_VALUE, (long) maxMessageBytes * OVERSIZE_FACTOR);
  }

  private static SocketAddress address(URI url) throws IOException {
    return new InetSocketAddress(InetAddress.getByName(HostPort.of(url).host()), url.getPort());
  }
}
