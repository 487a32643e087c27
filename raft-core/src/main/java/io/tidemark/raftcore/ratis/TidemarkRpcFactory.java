package io.tidemark.raftcore.ratis;

import io.grpc.ManagedChannel;
import io.tidemark.raftcore.ratis.replication.InlineLogAppender;
import io.tidemark.raftcore.ratis.replication.LogAppenderRegistry;
import io.tidemark.raftcore.ratis.rpc.RaftTransport;
import io.tidemark.raftcore.snapshot.SnapshotPins;
import java.time.Duration;
import java.util.function.Function;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.rpc.SupportedRpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/**
 * A Ratis gRPC factory that creates an {@link InlineLogAppender} for each follower and registers it
 * with the {@link LogAppenderRegistry}, and wraps the server in a {@link RaftTransport}. It does
 * not extend Ratis's {@code GrpcFactory}, which sets a system property.
 */
record TidemarkRpcFactory(
    PeerServer peerServer,
    Function<String, ManagedChannel> channels,
    LogAppenderRegistry appenders,
    SnapshotPins snapshotPins,
    Duration heartbeatInterval)
    implements ServerFactory {
  /** The Ratis parameter in which {@link TidemarkRpcType} finds a member's factory. */
  static final String KEY = "tidemark.rpc.factory";

  @Override
  public RpcType getRpcType() {
    return SupportedRpcType.GRPC;
  }

  @Override
  public GrpcServices newRaftServerRpc(RaftServer server) {
    return new RaftTransport(
        peerServer.grpcServer(),
        GrpcServicesImpl.newBuilder().setServer(server).setCustomizer(peerServer).build(),
        channels);
  }

  @Override
  public LogAppender newLogAppender(
      RaftServer.Division server, LeaderState state, FollowerInfo follower) {
    InlineLogAppender appender =
        new InlineLogAppender(server, state, follower, appenders, snapshotPins, heartbeatInterval);
    if (!appender.isToSelf()) {
      appenders.add(appender);
    }
    return appender;
  }
}
