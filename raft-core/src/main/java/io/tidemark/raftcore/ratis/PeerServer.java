package io.tidemark.raftcore.ratis;

import io.grpc.DecompressorRegistry;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.util.MutableHandlerRegistry;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.net.ConnectionQuota;
import io.tidemark.common.net.EventLoops;
import io.tidemark.common.net.SocketGroup;
import io.tidemark.raftcore.config.RaftNodeConfig;
import io.tidemark.raftcore.ratis.handler.RaftService;
import io.tidemark.raftcore.transport.PeerCompression;
import io.tidemark.raftcore.transport.PeerConnectionLimiter;
import io.tidemark.raftcore.transport.PeerTls;
import io.tidemark.raftcore.transport.PeerTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC server of the peer port, which serves Ratis's server protocol and Tidemark's peer RPCs.
 * Ratis stops it.
 *
 * <p>Ratis also offers its client and admin services, through which anyone could append raw entries
 * or change the configuration. This class leaves them out.
 *
 * <p>Compare etcd's {@code rafthttp}.
 */
final class PeerServer implements GrpcServices.Customizer, AutoCloseable {
  private final List<URI> urls;
  private final boolean unix;
  private final SocketGroup sockets;
  private final PeerConnectionLimiter connectionLimiter;
  private final EventLoopGroup eventLoop;
  private final ExecutorService blockingExecutor;
  private final Server grpcServer;

  // Ratis builds the server before the division that the handlers need.
  private final MutableHandlerRegistry services = new MutableHandlerRegistry();
  private volatile @Nullable ServerServiceDefinition ratisService;
  private volatile @Nullable RaftService raftService;

  PeerServer(String id, RaftNodeConfig config, PeerTransport transport, ConnectionQuota quota) {
    this.urls = config.listenPeerUrls();
    this.unix = Urls.isUnix(urls.get(0));
    this.sockets = transport.sockets();
    this.connectionLimiter = new PeerConnectionLimiter(tlsByListener(transport), quota, sockets);
    this.eventLoop = EventLoops.create("tidemark-" + id + "-peer-io", 1);
    this.blockingExecutor = DaemonThreads.cachedPool("tidemark-" + id + "-peer");
    this.grpcServer = newServer(config.heap().replicationBytes());
  }

  Server grpcServer() {
    return grpcServer;
  }

  /** Returns the executor of the calls that may block. */
  Executor blockingExecutor() {
    return blockingExecutor;
  }

  /** Sets the services. Must be called after the server is built and before it is started. */
  void setServices(RaftService raft, List<ServerServiceDefinition> others) {
    raftService = raft;
    services.addService(raft.wrap(Objects.requireNonNull(ratisService)));
    others.forEach(services::addService);
  }

  /** Binds the peer port. */
  void start() {
    try {
      grpcServer.start();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot listen on the peer port: " + e.getMessage(), e);
    }
  }

  int port() {
    return grpcServer.getPort();
  }

  /** Returns whether the server listens on Unix domain sockets. */
  boolean isUnix() {
    return unix;
  }

  @Override
  public NettyServerBuilder customize(
      NettyServerBuilder ratisBuilder, EnumSet<GrpcServices.Type> types) {
    // Nothing can be removed from a builder, so take the one service from a server that never
    // starts.
    Server unstarted = withEventLoop(ratisBuilder).build();
    ratisService =
        unstarted.getServices().stream()
            .filter(service ->
                service
                    .getServiceDescriptor()
                    .getName()
                    .equals(RaftServerProtocolServiceGrpc.SERVICE_NAME))
            .findFirst()
            .orElseThrow();
    unstarted.shutdown();
    return ratisBuilder;
  }

  private Server newServer(long replicationBytes) {
    // Netty extends a window only when half of it is used up.
    int window = (int) Math.max(PeerTransport.FLOW_CONTROL_WINDOW_BYTES, 2 * replicationBytes);
    NettyServerBuilder builder = NettyServerBuilder.forAddress(address(urls.get(0)));
    urls.stream().skip(1).forEach(url -> builder.addListenAddress(address(url)));
    if (unix) {
      builder.withChildOption(ChannelOption.SO_KEEPALIVE, null); // avoids a Netty warning
    }
    return withEventLoop(connectionLimiter.install(builder))
        .permitKeepAliveTime(5, TimeUnit.SECONDS) // etcd's --grpc-keepalive-min-time
        .permitKeepAliveWithoutCalls(true)
        .maxInboundMessageSize(PeerTransport.MAX_MESSAGE_BYTES)
        .flowControlWindow(window)
        // Members use no other encoding.
        .decompressorRegistry(
            DecompressorRegistry.emptyInstance().with(PeerCompression.GZIP, false))
        .fallbackHandlerRegistry(services)
        .directExecutor() // only looks up the method
        .callExecutor(this::executorOf)
        .build();
  }

  private <Q, R> Executor executorOf(ServerCall<Q, R> call, Metadata metadata) {
    return Objects.requireNonNull(raftService).getExecutor(call, metadata);
  }

  /** Shuts down the threads gracefully. Ratis has closed the server, but calls may be finishing. */
  @Override
  public void close() {
    grpcServer.shutdown(); // in case Ratis has never started
    EventLoops.shutDown(eventLoop);
    blockingExecutor.shutdown();
  }

  /**
   * Returns the function that selects TLS or plaintext for the address of a listener. If any URL
   * uses TLS, a listener accepts plaintext only if its address is that of a plaintext URL and of no
   * TLS URL.
   */
  private Function<SocketAddress, Optional<PeerTls>> tlsByListener(PeerTransport transport) {
    Map<SocketAddress, Optional<PeerTls>> byAddress = new HashMap<>();
    List<URI> tlsLast = urls.stream().sorted(Comparator.comparing(Urls::isTls)).toList();
    tlsLast.forEach(url -> byAddress.put(normalize(address(url)), transport.serverTls(url)));
    Optional<PeerTls> strictest = transport.serverTls(tlsLast.get(urls.size() - 1));
    return listener -> byAddress.getOrDefault(normalize(listener), strictest);
  }

  /** A listener that was bound to 0.0.0.0 reports the IPv6 wildcard address. */
  private static SocketAddress normalize(SocketAddress address) {
    return address instanceof InetSocketAddress inet
            && !inet.isUnresolved()
            && inet.getAddress().isAnyLocalAddress()
        ? new InetSocketAddress(inet.getPort())
        : address;
  }

  private SocketAddress address(URI url) {
    if (unix) {
      return new DomainSocketAddress(Urls.address(url));
    }
    HostPort address = HostPort.of(url);
    return new InetSocketAddress(address.host(), address.port());
  }

  private ServerChannel newListener() {
    return sockets.add(unix ? new EpollServerDomainSocketChannel() : EventLoops.newTcpListener());
  }

  private NettyServerBuilder withEventLoop(NettyServerBuilder builder) {
    return builder
        .channelFactory(this::newListener)
        .bossEventLoopGroup(eventLoop)
        .workerEventLoopGroup(eventLoop);
  }
}
