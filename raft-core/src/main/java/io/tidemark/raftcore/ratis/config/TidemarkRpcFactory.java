package io.tidemark.raftcore.ratis.config;

import io.tidemark.raftcore.ratis.replication.InlineLogAppender;
import io.tidemark.raftcore.ratis.replication.LogAppenderRegistry;
import io.tidemark.raftcore.ratis.transport.RaftTransport;
import io.tidemark.raftcore.ratis.workaround.FollowerProgressFix;
import io.tidemark.raftcore.snapshot.SnapshotPins;
import java.time.Duration;
import java.util.Objects;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/**
 * A Ratis gRPC factory that creates an {@link InlineLogAppender} for each follower and registers it
 * with the {@link LogAppenderRegistry}, and wraps the server in a {@link RaftTransport}.
 */
public final class TidemarkRpcFactory extends GrpcFactory {
  public static final String APPENDERS_KEY = "tidemark.leader.appenders";
  public static final String CHANNELS_KEY = "tidemark.peer.channels";
  public static final String SNAPSHOT_PINS_KEY = "tidemark.snapshot.deliveries";
  public static final String HEARTBEAT_INTERVAL_KEY = "tidemark.heartbeat.interval";

  private final RaftTransport.ChannelFactory channels;
  private final LogAppenderRegistry appenders;
  private final SnapshotPins snapshotPins;
  private final Duration heartbeatInterval;

  TidemarkRpcFactory(Parameters parameters) {
    super(parameters);
    this.channels =
        Objects.requireNonNull(
            parameters.get(CHANNELS_KEY, RaftTransport.ChannelFactory.class), CHANNELS_KEY);
    this.appenders =
        Objects.requireNonNull(
            parameters.get(APPENDERS_KEY, LogAppenderRegistry.class), APPENDERS_KEY);
    this.snapshotPins =
        Objects.requireNonNull(
            parameters.get(SNAPSHOT_PINS_KEY, SnapshotPins.class), SNAPSHOT_PINS_KEY);
    this.heartbeatInterval =
        Objects.requireNonNull(
            parameters.get(HEARTBEAT_INTERVAL_KEY, Duration.class), HEARTBEAT_INTERVAL_KEY);
  }

  @Override
  public GrpcServices newRaftServerRpc(RaftServer server) {
    return new RaftTransport(super.newRaftServerRpc(server), channels);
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
