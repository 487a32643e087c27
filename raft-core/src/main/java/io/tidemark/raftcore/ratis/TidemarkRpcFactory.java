package io.tidemark.raftcore.ratis;

import io.grpc.Server;
import io.tidemark.raftcore.ratis.replication.InlineLogAppender;
import io.tidemark.raftcore.ratis.replication.LogAppenderRegistry;
import io.tidemark.raftcore.ratis.transport.RaftTransport;
import io.tidemark.raftcore.ratis.workaround.FollowerProgressFix;
import io.tidemark.raftcore.snapshot.SnapshotPins;
import java.time.Duration;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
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
final class TidemarkRpcFactory implements ServerFactory {
  static final String SERVER_KEY = "tidemark.peer.server";
  static final String APPENDERS_KEY = "tidemark.leader.appenders";
  static final String CHANNELS_KEY = "tidemark.peer.channels";
  static final String SNAPSHOT_PINS_KEY = "tidemark.snapshot.deliveries";
  static final String HEARTBEAT_INTERVAL_KEY = "tidemark.heartbeat.interval";

  private final Server peerServer;
  private final GrpcServices.Customizer customizer;
  private final RaftTransport.ChannelFactory channels;
  private final LogAppenderRegistry appenders;
  private final SnapshotPins snapshotPins;
  private final Duration heartbeatInterval;

  TidemarkRpcFactory(Parameters parameters) {
    this.peerServer = parameters.getNonNull(SERVER_KEY, Server.class);
    this.customizer = GrpcConfigKeys.Server.servicesCustomizer(parameters);
    this.channels = parameters.getNonNull(CHANNELS_KEY, RaftTransport.ChannelFactory.class);
    this.appenders = parameters.getNonNull(APPENDERS_KEY, LogAppenderRegistry.class);
    this.snapshotPins = parameters.getNonNull(SNAPSHOT_PINS_KEY, SnapshotPins.class);
    this.heartbeatInterval = parameters.getNonNull(HEARTBEAT_INTERVAL_KEY, Duration.class);
  }

  @Override
  public RpcType getRpcType() {
    return SupportedRpcType.GRPC;
  }

  @Override
  public GrpcServices newRaftServerRpc(RaftServer server) {
    return new RaftTransport(
        peerServer,
        GrpcServicesImpl.newBuilder().setServer(server).setCustomizer(customizer).build(),
        channels);
  }

  @Override
  public LogAppender newLogAppender(
      RaftServer.Division server, LeaderState state, FollowerInfo follower) {
    FollowerProgressFix progressFix = new FollowerProgressFix(server);
    progressFix.resumeAtLogEnd(follower);
    FollowerProgressFix.resetFollowerInfoCache(state);
    InlineLogAppender appender =
        new InlineLogAppender(
            server, state, follower, appenders, progressFix, snapshotPins, heartbeatInterval);
    appenders.add(appender);
    return appender;
  }
}
