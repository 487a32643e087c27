package io.tidemark.raftcore.ratis.transport;

import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.grpc.server.GrpcServices;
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
 * The RPC layer that Ratis sees: the server of Ratis's gRPC transport, with this member's own
 * channels for outgoing calls. Ratis's channels offer no way to choose TLS for each peer, to follow
 * a member update, or to set a socket option. Thread-safe.
 */
public final class RaftTransport implements GrpcServices {
  /** Ratis's default for {@code raft.server.rpc.request.timeout}. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);

  private final GrpcServices server;
  private final ChannelFactory channelFactory;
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

  /** Opens the channels to peers, and is responsible for closing them. */
  public interface ChannelFactory {
    ManagedChannel open(String peerId);
  }

  /** Wraps Ratis's server. */
  public RaftTransport(GrpcServices server, ChannelFactory channelFactory) {
    this.server = server;
    this.channelFactory = channelFactory;
  }

  /** Returns the channels to a peer, which are opened on first use. Does not block. */
  public static Channels channels(RaftServer server, RaftPeerId peer) {
    return ((RaftTransport) server.getServerRpc()).channels(peer);
  }

  private Channels channels(RaftPeerId peer) {
    return peers.computeIfAbsent(
        peer,
        id -> new Channels(channelFactory.open(id.toString()), channelFactory.open(id.toString())));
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

  /** Does nothing: the addresses are in the {@link PeerAddressBook}. */
  @Override
  public void addRaftPeers(Collection<RaftPeer> added) {}

  /** Does nothing: a channel reconnects by itself. */
  @Override
  public void handleException(RaftPeerId peer, Exception e, boolean reconnect) {}

  @Override
  public RpcType getRpcType() {
    return server.getRpcType();
  }

  @Override
  public InetSocketAddress getInetSocketAddress() {
    return server.getInetSocketAddress();
  }

  @Override
  public void start() throws IOException {
    server.start();
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
