package io.tidemark.raftcore.ratis;

import io.tidemark.raftcore.snapshot.Deliveries;
import java.time.Duration;
import java.util.Objects;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/** Makes log appenders whose replies {@link LeaderAppenders} also sees. */
final class TidemarkRpcFactory extends GrpcFactory {
  static final String APPENDERS = "tidemark.leader.appenders";
  static final String DELIVERIES = "tidemark.snapshot.deliveries";
  static final String HEARTBEAT = "tidemark.heartbeat.interval";

  private final LeaderAppenders appenders;
  private final Deliveries deliveries;
  private final Duration heartbeatInterval;

  TidemarkRpcFactory(Parameters parameters) {
    super(parameters);
    this.appenders =
        Objects.requireNonNull(parameters.get(APPENDERS, LeaderAppenders.class), APPENDERS);
    this.deliveries =
        Objects.requireNonNull(parameters.get(DELIVERIES, Deliveries.class), DELIVERIES);
    this.heartbeatInterval =
        Objects.requireNonNull(parameters.get(HEARTBEAT, Duration.class), HEARTBEAT);
  }

  @Override
  public LogAppender newLogAppender(
      RaftServer.Division server, LeaderState state, FollowerInfo follower) {
    CaughtUp caughtUp = new CaughtUp(server);
    caughtUp.resume(follower);
    CaughtUp.recount(state);
    PromptAppender appender =
        new PromptAppender(
            server, state, follower, appenders, caughtUp, deliveries, heartbeatInterval);
    appenders.add(appender);
    return appender;
  }
}
