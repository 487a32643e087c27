package io.tidemark.raftcore.ratis.rpc;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceBlockingStub;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;

/**
 * The RPC layer that Ratis sees: this member's own server and channels. Ratis's server exits the
 * JVM if it cannot bind its port. Ratis's channels offer no way to choose TLS for each peer, to
 * follow a member update, or to set a socket option. Thread-safe.
 */
public final class RaftTransport implements GrpcServices {
  /** Ratis's default for {@code raft.server.rpc.request.timeout}. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);

  private final Server server;
  private final GrpcServicesImpl ratisServices;
  private final Function<String, ManagedChannel> channelFactory;
  private final Map<RaftPeerId, Channels> peers = new ConcurrentHashMap<>();

  /**
   * The channels to one peer. Heartbeats have a connection of their own, so that they do not wait
   * behind entries or a snapshot.
   */
  public record Channels(ManagedChannel entries, ManagedChannel heartbeats) {
    /** Immediately retries the connections whose last attempt failed. */
    public void resetConnectBackoff() {
      entries.resetConnectBackoff();
      heartbeats.resetConnectBackoff();
    }
  }

  /**
   * Wraps the server of the peer port.
   *
   * @param ratisServices provides the Raft service to that server; closed with it, but never
   *     started
   * @param channelFactory opens a channel to a peer ID, and is responsible for closing it
   */
  public RaftTransport(
      Server server,
      GrpcServicesImpl ratisServices,
      Function<String, ManagedChannel> channelFactory) {
    this.server = server;
    this.ratisServices = ratisServices;
    this.channelFactory = channelFactory;
  }

  /** Returns the channels to a peer, which are opened on first use. Does not block. */
  public static Channels channels(RaftServer server, RaftPeerId peer) {
    return ((RaftTransport) server.getServerRpc()).channels(peer);
  }

  /** Closes the channels to the peers whose IDs match. Does not block. */
  public static void removePeers(RaftServer server, Predicate<String> ids) {
    Map<RaftPeerId, Channels> peers = ((RaftTransport) server.getServerRpc()).peers;
    peers.forEach((peer, channels) -> {
      if (ids.test(peer.toString()) && peers.remove(peer, channels)) {
        channels.entries().shutdownNow();
        channels.heartbeats().shutdownNow();
      }
    });
  }

  private Channels channels(RaftPeerId peer) {
    return peers.computeIfAbsent(
        peer,
        id ->
            new Channels(channelFactory.apply(id.toString()), channelFactory.apply(id.toString())));
  }

  private RaftServerProtocolServiceBlockingStub stub(RaftRpcRequestProto header) {
    return RaftServerProtocolServiceGrpc.newBlockingStub(
            channels(RaftPeerId.valueOf(header.getReplyId())).entries())
        .withDeadlineAfter(REQUEST_TIMEOUT);
  }

  @Override
  public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) {
    throw new UnsupportedOperationException("the elections of Ratis are paused");
  }

  @Override
  public StartLeaderElectionReplyProto startLeaderElection(
      StartLeaderElectionRequestProto request) {
    return stub(request.getServerRequest()).startLeaderElection(request);
  }

  @Override
  public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) {
    throw new UnsupportedOperationException("the log appender uses a stream");
  }

  @Override
  public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) {
    throw new UnsupportedOperationException("the log appender uses a stream");
  }

  /** Does nothing: the addresses are in the {@code PeerAddressBook}. */
  @Override
  public void addRaftPeers(Collection<RaftPeer> added) {}

  /** Does nothing: a channel reconnects by itself. */
  @Override
  public void handleException(RaftPeerId peer, Exception e, boolean reconnect) {}

  @Override
  public RpcType getRpcType() {
    return ratisServices.getRpcType();
  }

  /** Returns a placeholder: the addresses are in the {@code PeerAddressBook}. */
  @Override
  public InetSocketAddress getInetSocketAddress() {
    return new InetSocketAddress(0);
  }

  /** Does nothing: no request may reach Ratis before the workarounds have been installed. */
  @Override
  public void start() {}

  @Override
  public void close() {
    try {
      server.shutdownNow().awaitTermination();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    ratisServices.closeImpl();
  }
}
