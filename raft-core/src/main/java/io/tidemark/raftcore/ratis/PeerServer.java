package io.tidemark.raftcore.ratis;

import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.raftcore.config.DirectoryIdentity;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.ratis.config.RatisProperties;
import io.tidemark.raftcore.ratis.election.PreVoteThrottle;
import io.tidemark.raftcore.ratis.election.VoteFsyncInterceptor;
import io.tidemark.raftcore.ratis.election.VoteLogInterceptor;
import io.tidemark.raftcore.ratis.replication.DivergenceInterceptor;
import io.tidemark.raftcore.ratis.replication.DurableMatchIndexInterceptor;
import io.tidemark.raftcore.ratis.replication.LeaderContactInterceptor;
import io.tidemark.raftcore.ratis.rpc.PeerCompression;
import io.tidemark.raftcore.ratis.rpc.PeerTrafficInterceptor;
import io.tidemark.raftcore.ratis.rpc.RaftHeaderInterceptor;
import io.tidemark.raftcore.ratis.rpc.TermFenceInterceptor;
import io.tidemark.raftcore.ratis.snapshot.SnapshotMetricsInterceptor;
import io.tidemark.raftcore.ratis.snapshot.SnapshotReceiver;
import io.tidemark.raftcore.ratis.transport.InlineCallExecutorSupplier;
import io.tidemark.raftcore.ratis.transport.PeerAddressBook;
import io.tidemark.raftcore.ratis.transport.PeerConnectionLimiter;
import io.tidemark.raftcore.ratis.transport.PeerTransport;
import io.tidemark.raftcore.ratis.transport.TimelineInterceptor;
import io.tidemark.raftcore.ratis.workaround.CommitNotificationInterceptor;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.DecompressorRegistry;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.ServerChannel;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.Epoll;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollServerDomainSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.unix.DomainSocketAddress;
import org.apache.ratis.util.NettyUtils;

/**
 * Configures the gRPC server of the peer port, which serves Ratis's server protocol and Tidemark's
 * peer RPCs, and installs the interceptors of incoming Raft messages.
 *
 * <p>Ratis always starts its client and admin services too, and any client that reached them could
 * append raw entries or change the configuration. They cannot be disabled, only moved to separate
 * ports, so this class replaces each of those servers with an empty one on a free loopback port.
 *
 * <p>Compare etcd's {@code rafthttp}.
 */
final class PeerServer implements GrpcServices.Customizer, AutoCloseable {

  private final List<URI> urls;
  private final boolean unix;
  private final PeerConnectionLimiter connectionLimiter;
  private final PeerMetrics peerMetrics;
  private final RemovedMemberInterceptor removedMembers;
  private final RaftHeaderInterceptor headerValidator;
  private final TimelineInterceptor timelineValidator;
  private final PreVoteThrottle preVoteThrottle;
  private final SnapshotReceiver snapshotReceiver;
  private final VoteFsyncInterceptor voteFsync;
  private final DivergenceInterceptor divergence;
  private final CommitNotificationInterceptor commitNotifications =
      new CommitNotificationInterceptor();
  private final DurableMatchIndexInterceptor durableMatchIndex = new DurableMatchIndexInterceptor();
  private final TermFenceInterceptor termFence = new TermFenceInterceptor();
  private final LeaderContactInterceptor leaderContact = new LeaderContactInterceptor();
  private final PeerCompression compression;
  private final EventLoopGroup eventLoop;
  private final ExecutorService blockingExecutor;
  private volatile List<ServerServiceDefinition> services = List.of();
  private volatile LongPredicate isFollowerInTerm = term -> false;

  PeerServer(
      String id,
      RaftMemberConfig config,
      SnapshotReceiver snapshotReceiver,
      VoteFsyncInterceptor voteFsync,
      DivergenceInterceptor divergence,
      PeerTransport transport,
      PeerAddressBook addressBook,
      PeerMetrics peerMetrics,
      LongPredicate removedMembers) {
    this.urls = config.listenPeerUrls();
    this.unix = config.listensOnUnixSockets();
    UUID group = RatisNode.group(config.clusterId());
    this.connectionLimiter =
        new PeerConnectionLimiter(negotiators(transport), peerMetrics.connectionQuota(), group);
    this.compression = new PeerCompression(group);
    this.peerMetrics = peerMetrics;
    this.removedMembers = new RemovedMemberInterceptor(id, removedMembers);
    this.headerValidator = new RaftHeaderInterceptor(group, id, addressBook::contains);
    this.timelineValidator =
        new TimelineInterceptor(
            addressBook::timeline, DirectoryIdentity.ofFirstRelease(config.clusterId()).timeline());
    this.preVoteThrottle = new PreVoteThrottle(config.electionTimeout());
    this.snapshotReceiver = snapshotReceiver;
    this.voteFsync = voteFsync;
    this.divergence = divergence;
    this.eventLoop =
        NettyUtils.newEventLoopGroup("tidemark-" + id + "-peer-io", 1, Epoll.isAvailable());
    this.blockingExecutor = InlineCallExecutorSupplier.newCachedPool("tidemark-" + id + "-peer");
  }

  /** Sets Tidemark's peer services. Must be called before the server is built. */
  void setServices(ServerServiceDefinition... definitions) {
    this.services = List.of(definitions);
  }

  /** Returns the nanoseconds since this member last received a message from a leader. */
  long leaderSilenceNanos() {
    return leaderContact.silenceNanos();
  }

  /** Returns whether the server listens on Unix domain sockets. */
  boolean isUnix() {
    return unix;
  }

  /**
   * Connects the interceptors to the Ratis division (this member's server for its Raft group) once
   * it has started.
   */
  void onDivisionStarted(RaftServer.Division division) {
    durableMatchIndex.attach(division.getRaftLog());
    commitNotifications.attach(division);
    termFence.attach(division.getInfo()::getCurrentTerm);
  }

  /**
   * Sets the test for whether this member follows the leader of a given term, in which case that
   * leader's AppendEntries requests may run on the event loop.
   */
  void setFollowerCheck(LongPredicate followerCheck) {
    this.isFollowerInTerm = followerCheck;
  }

  @Override
  public NettyServerBuilder customize(
      NettyServerBuilder ratisBuilder, EnumSet<GrpcServices.Type> types) {
    if (!types.contains(GrpcServices.Type.SERVER)) {
      return withEventLoops(
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
          false);
    }
    if (types.size() > 1) {
      throw new IllegalStateException("client or admin services on the peer port: " + types);
    }
    NettyServerBuilder builder = unix ? rebuildOnUnixSocket(ratisBuilder) : ratisBuilder;
    for (URI url : urls.subList(1, urls.size())) { // the builder already has the first URL
      builder.addListenAddress(address(url));
    }
    // Reject the standard encodings, with which any client could bypass the limits on wire bytes.
    builder.decompressorRegistry(DecompressorRegistry.emptyInstance().with(compression, false));
    services.forEach(builder::addService);
    InlineCallExecutorSupplier inlineCalls =
        new InlineCallExecutorSupplier(term -> isFollowerInTerm.test(term), blockingExecutor);
    builder.executor(blockingExecutor).callExecutor(inlineCalls);
    // The last interceptor runs first. Header validation must precede the interceptors that keep
    // state per sender.
    return withEventLoops(
        builder
            .intercept(durableMatchIndex)
            .intercept(commitNotifications)
            .intercept(inlineCalls)
            .intercept(termFence)
            .intercept(snapshotReceiver)
            .intercept(preVoteThrottle)
            .intercept(voteFsync)
            .intercept(new VoteLogInterceptor())
            .intercept(new SnapshotMetricsInterceptor(peerMetrics))
            .intercept(divergence)
            .intercept(removedMembers)
            .intercept(leaderContact)
            .intercept(timelineValidator)
            .intercept(new PeerTrafficInterceptor(peerMetrics))
            .intercept(headerValidator),
        unix);
  }

  /**
   * Shuts down the threads gracefully. Ratis has closed its servers, but some calls may still be
   * finishing.
   */
  @Override
  public void close() {
    var unused = eventLoop.shutdownGracefully(200, 2000, TimeUnit.MILLISECONDS);
    blockingExecutor.shutdown();
  }

  /**
   * Returns a builder that listens on the Unix socket instead of Ratis's TCP address. An address
   * cannot be removed from a builder, so the services are copied to a new builder through a server
   * that is never started.
   */
  private NettyServerBuilder rebuildOnUnixSocket(NettyServerBuilder ratisBuilder) {
    Server unstarted = withEventLoops(ratisBuilder, false).build();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(address(urls.get(0)))
            .addServices(unstarted.getServices())
            .withChildOption(ChannelOption.SO_KEEPALIVE, null) // avoids a Netty warning
            .maxInboundMessageSize(RatisProperties.MAX_MESSAGE_BYTES)
            .flowControlWindow(RatisProperties.FLOW_CONTROL_WINDOW_BYTES);
    unstarted.shutdown();
    return builder;
  }

  /**
   * Returns the function that selects TLS or plaintext for the address of a listener. If any URL
   * uses TLS, a listener accepts plaintext only if its address is that of a plaintext URL and of no
   * TLS URL.
   */
  private Function<SocketAddress, ProtocolNegotiator> negotiators(PeerTransport transport) {
    Map<SocketAddress, ProtocolNegotiator> byAddress = new HashMap<>();
    List<URI> tlsLast = urls.stream().sorted(Comparator.comparing(Urls::isTls)).toList();
    tlsLast.forEach(url -> byAddress.put(normalize(address(url)), transport.serverNegotiator(url)));
    ProtocolNegotiator strictest = transport.serverNegotiator(tlsLast.get(urls.size() - 1));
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

  private ServerChannel newTcpListener() {
    return eventLoop instanceof EpollEventLoopGroup
        ? new EpollServerSocketChannel()
        : new NioServerSocketChannel();
  }

  private NettyServerBuilder withEventLoops(NettyServerBuilder builder, boolean unixSocket) {
    return builder
        .channelFactory(unixSocket ? EpollServerDomainSocketChannel::new : this::newTcpListener)
        .protocolNegotiator(connectionLimiter)
        .bossEventLoopGroup(eventLoop)
        .workerEventLoopGroup(eventLoop);
  }
}
