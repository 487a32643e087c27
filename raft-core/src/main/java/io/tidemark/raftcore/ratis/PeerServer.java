package io.tidemark.raftcore.ratis;

import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.ratis.config.RatisProperties;
import io.tidemark.raftcore.ratis.election.PreVoteThrottle;
import io.tidemark.raftcore.ratis.election.VoteFsyncInterceptor;
import io.tidemark.raftcore.ratis.election.VoteLogInterceptor;
import io.tidemark.raftcore.ratis.replication.DurableMatchIndexInterceptor;
import io.tidemark.raftcore.ratis.rpc.PeerTrafficInterceptor;
import io.tidemark.raftcore.ratis.rpc.RecipientInterceptor;
import io.tidemark.raftcore.ratis.rpc.TermFenceInterceptor;
import io.tidemark.raftcore.ratis.snapshot.SnapshotMetricsInterceptor;
import io.tidemark.raftcore.ratis.snapshot.SnapshotReceiver;
import io.tidemark.raftcore.ratis.transport.InlineCallExecutorSupplier;
import io.tidemark.raftcore.ratis.transport.PeerConnectionLimiter;
import io.tidemark.raftcore.ratis.transport.PeerTransport;
import io.tidemark.raftcore.ratis.workaround.CommitNotificationInterceptor;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.ServerChannel;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollServerDomainSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.unix.DomainSocketAddress;
import org.apache.ratis.util.NettyUtils;

/**
 * What listens where: Ratis's server protocol and our own peer calls on the peer port, and nothing
 * else anywhere.
 *
 * <p>Ratis's client and admin services would let anybody who reaches them write raw entries or
 * change the configuration, and it can't be told to leave them out. It builds them on ports of
 * their own; those builders are swapped here for an empty server on a free loopback port.
 */
final class PeerServer implements GrpcServices.Customizer, AutoCloseable {

  private final List<URI> urls;
  private final boolean unix;
  private final PeerTransport transport;
  private final PeerMetrics traffic;
  private final RemovedMemberInterceptor removed;
  private final RecipientInterceptor recipient;
  private final PreVoteThrottle vain;
  private final SnapshotReceiver arriving;
  private final VoteFsyncInterceptor votes;
  private final CommitNotificationInterceptor notices = new CommitNotificationInterceptor();
  private final DurableMatchIndexInterceptor confirmations = new DurableMatchIndexInterceptor();
  private final TermFenceInterceptor terms = new TermFenceInterceptor();
  private final EventLoopGroup bosses;
  private final EventLoopGroup workers;
  private final ExecutorService pool;
  private volatile List<ServerServiceDefinition> services = List.of();
  private volatile LongPredicate follows = term -> false;

  PeerServer(
      String id,
      RaftMemberConfig settings,
      SnapshotReceiver arriving,
      VoteFsyncInterceptor votes,
      PeerTransport transport,
      PeerMetrics traffic,
      LongPredicate removed) {
    this.urls = settings.listenPeerUrls();
    this.unix = settings.listensOnUnixSockets();
    this.transport = transport;
    this.traffic = traffic;
    this.removed = new RemovedMemberInterceptor(id, removed);
    this.recipient = new RecipientInterceptor(id);
    this.vain = new PreVoteThrottle(settings.electionTimeout());
    this.arriving = arriving;
    this.votes = votes;
    this.bosses = NettyUtils.newEventLoopGroup("tidemark-" + id + "-peer-accept", 1, true);
    this.workers = NettyUtils.newEventLoopGroup("tidemark-" + id + "-peer-io", 1, true);
    this.pool = InlineCallExecutorSupplier.pool("tidemark-" + id + "-peer");
  }

  /** Adds our calls; set before the server is built. */
  void serve(ServerServiceDefinition... definitions) {
    this.services = List.of(definitions);
  }

  /** Whether it listens on Unix domain sockets. */
  boolean isUnix() {
    return unix;
  }

  /** The one thread that reads and writes all calls that come. */
  Executor loop() {
    return workers;
  }

  /** The division whose calls these are has started. */
  void started(RaftServer.Division division) {
    confirmations.attach(division.getRaftLog());
    notices.attach(division);
    terms.attach(division.getInfo()::getCurrentTerm);
  }

  /** Tells from now on whether this member follows the leader of a term. */
  void following(LongPredicate leader) {
    this.follows = leader;
  }

  @Override
  public NettyServerBuilder customize(NettyServerBuilder ratis, EnumSet<GrpcServices.Type> types) {
    if (!types.contains(GrpcServices.Type.SERVER)) {
      return looped(
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
          false);
    }
    if (types.size() > 1) {
      throw new IllegalStateException("client or admin services on the peer port: " + types);
    }
    NettyServerBuilder builder = unix ? onUnixSocket(ratis) : ratis;
    for (URI url : urls.subList(1, urls.size())) { // the builder has the first one
      builder.addListenAddress(address(url));
    }
    services.forEach(builder::addService);
    InlineCallExecutorSupplier prompt =
        new InlineCallExecutorSupplier(term -> follows.test(term), pool);
    builder.executor(pool).callExecutor(prompt);
    // The last one comes first: what is refused was received all the same.
    return looped(
        transport
            .secure(builder)
            .intercept(confirmations)
            .intercept(notices)
            .intercept(prompt)
            .intercept(terms)
            .intercept(arriving)
            .intercept(vain)
            .intercept(votes)
            .intercept(new VoteLogInterceptor())
            .intercept(new SnapshotMetricsInterceptor(traffic))
            .intercept(removed)
            .intercept(recipient)
            .intercept(new PeerTrafficInterceptor(traffic)),
        unix);
  }

  /** Ends the threads soon: Ratis has closed its servers, but late calls may still finish. */
  @Override
  public void close() {
    var unused = bosses.shutdownGracefully(200, 2000, TimeUnit.MILLISECONDS);
    var unused2 = workers.shutdownGracefully(200, 2000, TimeUnit.MILLISECONDS);
    pool.shutdown();
  }

  /**
   * A builder can't drop an address, and Ratis's has a TCP one. So its services move to a new
   * builder, by way of a server that is never started.
   */
  private NettyServerBuilder onUnixSocket(NettyServerBuilder ratis) {
    Server unstarted = looped(ratis, false).build();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(address(urls.get(0)))
            .addServices(unstarted.getServices())
            .withChildOption(ChannelOption.SO_KEEPALIVE, null) // Netty would warn of a TCP option
            .maxInboundMessageSize(RatisProperties.MESSAGE_BYTES_MAX)
            .flowControlWindow(RatisProperties.FLOW_CONTROL_WINDOW_BYTES);
    unstarted.shutdown();
    return builder;
  }

  private SocketAddress address(URI url) {
    if (unix) {
      return new DomainSocketAddress(Urls.address(url));
    }
    HostPort address = HostPort.of(url);
    return new InetSocketAddress(address.host(), address.port());
  }

  private ServerChannel tcpListener() {
    return bosses instanceof EpollEventLoopGroup
        ? new EpollServerSocketChannel()
        : new NioServerSocketChannel();
  }

  private ServerChannel listener(boolean unixSocket) {
    ServerChannel listener = unixSocket ? new EpollServerDomainSocketChannel() : tcpListener();
    listener.pipeline().addFirst(new PeerConnectionLimiter(traffic.connections()));
    return listener;
  }

  private NettyServerBuilder looped(NettyServerBuilder builder, boolean unixSocket) {
    return builder
        .channelFactory(() -> listener(unixSocket))
        .bossEventLoopGroup(bosses)
        .workerEventLoopGroup(workers);
  }
}
