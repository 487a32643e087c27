package io.tidemark.raftcore.ratis.config;

import io.tidemark.raftcore.ratis.replication.InlineLogAppender;
import io.tidemark.raftcore.ratis.replication.LogAppenderRegistry;
import io.tidemark.raftcore.ratis.workaround.FollowerProgressFix;
import io.tidemark.raftcore.snapshot.SnapshotPins;
import java.time.Duration;
import java.util.Objects;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/** Makes log appenders whose replies {@link LogAppenderRegistry} also sees. */
public final class TidemarkRpcFactory extends GrpcFactory {
  public static final String APPENDERS = "tidemark.leader.appenders";
  public static final String DELIVERIES = "tidemark.snapshot.deliveries";
  public static final String HEARTBEAT = "tidemark.heartbeat.interval";

  private final LogAppenderRegistry appenders;
  private final SnapshotPins deliveries;
  private final Duration heartbeatInterval;

  TidemarkRpcFactory(Parameters parameters) {
    super(parameters);
    this.appenders =
        Objects.requireNonNull(parameters.get(APPENDERS, LogAppenderRegistry.class), APPENDERS);
    this.deliveries =
        Objects.requireNonNull(parameters.get(DELIVERIES, SnapshotPins.class), DELIVERIES);
    this.heartbeatInterval =
        Objects.requireNonNull(parameters.get(HEARTBEAT, Duration.class), HEARTBEAT);
  }

  @Override
  public LogAppender newLogAppender(
      RaftServer.Division server, LeaderState state, FollowerInfo follower) {
    FollowerProgressFix caughtUp = new FollowerProgressFix(server);
    caughtUp.resume(follower);
    FollowerProgressFix.recount(state);
    InlineLogAppender appender =
        new InlineLogAppender(
            server, state, follower, appenders, caughtUp, deliveries, heartbeatInterval);
    appenders.add(appender);
    return appender;
  }
}
